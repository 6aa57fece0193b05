package io.claviger.client;

import io.claviger.spi.CallerDriven;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The future of a response. If a single thread of a client waits for it, or for a stage of it, this thread receives the response itself. */
final class ResponseFuture<T> extends CompletableFuture<T> implements CallerDriven {
    private final Connector connector;

    ResponseFuture(Connector connector) {
        this.connector = connector;
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        connector.await(this, Long.MAX_VALUE);
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        long startNanos = System.nanoTime();
        connector.await(this, unit.toNanos(timeout));
        return super.get(unit.toNanos(timeout) - (System.nanoTime() - startNanos), TimeUnit.NANOSECONDS);
    }

    @Override
    public T join() {
        connector.await(this, Long.MAX_VALUE);
        return super.join();
    }

    @Override
    public void noThreadWaits() {
        connector.readInBackground();
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new ResponseFuture<>(connector);
    }
}
