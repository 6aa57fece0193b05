package io.claviger.shedlock;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import java.time.Duration;

/**
 * A lock that is handed off while its job runs. It belongs to no session, so it ends only after its time. Unlike a
 * minimum time, that time can be extended, or shortened to {@code lockAtLeastFor}.
 */
final class ParkedHold implements Hold {
    private final LockClient client;
    private final Job job;
    private volatile String ticket;

    /**
     * Parks a lease.
     *
     * @throws ClavigerException if that was not confirmed, so that the job must not run
     */
    ParkedHold(LockClient client, Lease lease, Duration atMost, Job job) {
        this.client = client;
        this.job = job;
        try {
            this.ticket = Hold.park(lease, atMost);
        } catch (RuntimeException failed) {
            lease.closeUnused();
            throw failed;
        }
    }

    @Override
    public boolean extend(Duration atMost) {
        try {
            ticket = Hold.park(client.adopt(ticket), atMost);
            return true;
        } catch (ClavigerException failed) {
            job.failed("extend", failed);
            return false;
        }
    }

    @Override
    public void expire() {
        // A parked lock also ends by itself, but on DynamoDB some seconds later.
        client.adoptAsync(ticket).thenAccept(Lease::releaseAsync);
    }

    @Override
    public void release(Duration rest) {
        try {
            Hold.end(client.adopt(ticket), rest);
        } catch (ClavigerException failed) {
            job.failed("release", failed);
        }
    }
}
