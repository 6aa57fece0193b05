package io.claviger.examples;

import io.claviger.FencingToken;
import io.claviger.Holder;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * The functions of a workflow in AWS Step Functions that holds a lock throughout. Its state machine is
 * {@code examples/workflow.asl.json}. Only the last state adopts the lock, so Step Functions can retry the others.
 */
public final class WorkflowLock {
    private static final Duration LENGTH = Duration.ofHours(2);

    /** The longest time for which Lambda runs a function, and a minute for the difference of clocks. */
    private static final Duration LONGEST_TASK = Duration.ofMinutes(16);

    /** The lock as the workflow stores it. */
    public record Held(String text, long token, long untilMillis) {}

    private final LockClient client;
    private final Clock clock;

    /** Creates the functions for a client that stays open between invocations. */
    public WorkflowLock(LockClient client, Clock clock) {
        this.client = client;
        this.clock = clock;
    }

    /**
     * Runs the first state. The lock becomes free after two hours, even if the execution is aborted.
     *
     * @throws java.util.NoSuchElementException if the lock is taken, so that the state's {@code Retry} can wait for it
     */
    public Held begin() {
        long until = clock.millis() + LENGTH.toMillis();
        Lease lease = client.lock("provision").tryAcquire().orElseThrow();
        long token = lease.token().value();
        return new Held(lease.handOff(LENGTH), token, until);
    }

    /**
     * Runs a middle state. A redrive resumes here, perhaps days later, so each such state checks the lock by itself.
     *
     * @throws IllegalStateException if the lock has ended, or would end before the task
     */
    public void work(Held lock, Consumer<FencingToken> task) {
        FencingToken token = new FencingToken(lock.token());
        if (clock.millis() + LONGEST_TASK.toMillis() > lock.untilMillis()
                || client.holders("provision").stream().map(Holder::token).noneMatch(token::equals)) {
            throw new IllegalStateException("this execution cannot rely on its lock any more. Start a new one");
        }
        task.accept(token);
    }

    /**
     * Runs the last state, or that of the {@code Catch}.
     *
     * @return false if the workflow had no lock any more, for example because this state has already run
     */
    public boolean end(Held lock) {
        try {
            client.adopt(lock.text()).release();
            return true;
        } catch (RejectedException refused) {
            // Expired credentials or a missing right are refused too. Then this read fails, and with it the state.
            List<Holder> holders = client.holders("provision");
            System.err.println(refused.getMessage() + ". Holders: " + holders.size());
            return false;
        }
    }
}
