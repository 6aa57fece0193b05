package io.claviger.dynamodb.locks;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.opentest4j.TestAbortedException;

/** Runs trials that mostly wait in parallel. Each test then checks the result of one trial. */
public final class ParallelTrials<C> implements AutoCloseable {
    private static final long TIMEOUT_SECONDS = 120;

    private final ExecutorService threads;
    private final Map<C, Future<?>> trials = new LinkedHashMap<>();

    /** The trial to run with each case. */
    public interface Trial<C> {
        void run(C each) throws Exception;
    }

    public ParallelTrials(int atATime, List<C> cases, Trial<C> trial) {
        threads = Executors.newFixedThreadPool(atATime);
        for (C each : cases) {
            trials.put(each, threads.submit(() -> {
                trial.run(each);
                return each;
            }));
        }
    }

    /** Waits for the trial of a case, and fails if the trial has failed. */
    public void check(C each) {
        Future<?> trial = trials.get(each);
        if (trial == null) {
            throw new AssertionError("there is no trial of " + each);
        }
        try {
            trial.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof TestAbortedException skipped) {
                throw skipped;
            }
            throw new AssertionError(each + " failed: " + failed.getCause(), failed.getCause());
        } catch (InterruptedException | TimeoutException late) {
            throw new AssertionError(each + " did not end", late);
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
