package io.claviger.server.net;

import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the exception of a periodic task or a callback, which would stay in a future that has no reader. */
public final class FaultLogger {
    private static final Logger log = LoggerFactory.getLogger(FaultLogger.class);

    private FaultLogger() {}

    /** Returns a task that logs its exception, and throws it again. */
    public static Runnable around(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RejectedExecutionException serverStops) {
                throw serverStops;
            } catch (RuntimeException | Error fault) {
                log.error(
                        "A task of the server has ended with a fault. If that recurs or calls hang, restart the server",
                        fault);
                throw fault;
            }
        };
    }
}
