package io.claviger.testkit.internal;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Fails a test if an assertion fails where no caller sees it: in a bare thread, in the task of an executor, or in a
 * listener of a client. It cannot see the failure of a future, so tests must read the results of their futures.
 *
 * <p>JUnit finds this extension by itself. It acts only if the configuration parameter {@value #ENABLED} is true, so it
 * does not affect other users of the testkit. Tests must not run in parallel.
 */
public final class UncaughtAssertionExtension implements BeforeEachCallback, AfterEachCallback {
    static final String ENABLED = "junit.jupiter.claviger.threads.enabled";

    private final Queue<AssertionError> failures = new ConcurrentLinkedQueue<>();
    private Thread.@Nullable UncaughtExceptionHandler previous;
    private boolean watching;

    /** For JUnit. */
    public UncaughtAssertionExtension() {}

    @Override
    public void beforeEach(ExtensionContext test) {
        watching = test.getConfigurationParameter(ENABLED, Boolean::valueOf).orElse(false);
        if (watching) {
            previous = Thread.getDefaultUncaughtExceptionHandler();
            Thread.setDefaultUncaughtExceptionHandler(this::uncaught);
        }
    }

    private void uncaught(Thread thread, Throwable failure) {
        if (failure instanceof AssertionError || failure.getCause() instanceof AssertionError) {
            failures.add(new AssertionError("an assertion failed in the thread " + thread.getName(), failure));
        }
        System.err.print("Exception in thread \"" + thread.getName() + "\" ");
        failure.printStackTrace(System.err);
    }

    @Override
    public void afterEach(ExtensionContext test) {
        if (watching) {
            Thread.setDefaultUncaughtExceptionHandler(previous);
        }
        AssertionError first = failures.poll();
        failures.clear();
        if (first != null) {
            throw first;
        }
    }
}
