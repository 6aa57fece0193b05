package io.claviger.server.admin;

import io.claviger.once.JobStatus;

/** Selects the jobs of a listing by their state. A muted job counts only as muted. */
public enum JobFilter {
    ALL,
    OVERDUE,
    FAILED,
    RUNNING,
    OK,
    MUTED;

    boolean matches(JobStatus job) {
        return this == ALL || this == of(job);
    }

    private static JobFilter of(JobStatus job) {
        if (job.mutedUntil().isPresent()) {
            return MUTED;
        }
        return switch (job.state()) {
            case OVERDUE -> OVERDUE;
            case FAILED -> FAILED;
            case RUNNING -> RUNNING;
            case OK -> OK;
        };
    }
}
