package shop;

import io.micronaut.runtime.Micronaut;

/** Runs the application until it is stopped. */
public final class Shop {
    private Shop() {}

    public static void main(String[] args) throws InterruptedException {
        var context = Micronaut.build(args).deduceEnvironment(false).start();
        // An application with an HTTP server needs neither of these lines.
        Runtime.getRuntime().addShutdownHook(new Thread(context::close));
        Thread.currentThread().join();
    }
}
