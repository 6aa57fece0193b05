package io.claviger.dynamodb.locks;

import java.util.concurrent.Executor;

/** Runs the tasks of one client, one after the other. A task must not block. */
interface BackendEventLoop extends Executor {
    /** Whether the current thread is running a task of this loop. */
    boolean isCurrent();
}
