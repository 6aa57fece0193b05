package io.claviger;

import io.claviger.once.JobRun;

/** A run-once job has used all its attempts without a success. It was not started. */
public final class AttemptsExhaustedException extends ClavigerException {
    private static final long serialVersionUID = 1L;

    private final transient JobRun run;

    /** Creates the exception for the last attempt of a job. */
    public AttemptsExhaustedException(String message, JobRun run) {
        super(message);
        this.run = run;
    }

    /** Returns the run, with the state of its last attempt. It is not serialized. */
    public JobRun run() {
        return run;
    }
}
