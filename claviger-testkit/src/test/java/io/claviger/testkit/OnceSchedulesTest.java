package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.AttemptsExhaustedException;
import io.claviger.Lease;
import io.claviger.NotHoldingException;
import io.claviger.backend.UserCallbacks;
import io.claviger.engine.Command;
import io.claviger.local.LocalLockSpace;
import io.claviger.once.Attempt;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.once.Once;
import io.claviger.test.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Lets several hosts run one job in random orders, while they are killed or lose the lock at any step. */
class OnceSchedulesTest {
    private static final int HOSTS = 5;
    private static final int ATTEMPTS = 3;

    private enum Action {
        STEP,
        KILL,
        END_SESSION,
        TAKE_LOCK_AWAY,
        LET_FAIL
    }

    private record Event(Action action, int host) {}

    @Test
    void O2_noScheduleRunsTheJobTooOftenOrAfterItsSuccess() {
        Gen<Action> faults = Gen.of(Action.KILL, Action.END_SESSION, Action.TAKE_LOCK_AWAY, Action.LET_FAIL);
        Gen<Event> events =
                random -> new Event(random.nextInt(12) == 0 ? faults.next(random) : Action.STEP, random.nextInt(HOSTS));
        Property.of(OnceSchedulesTest.class, events.lists(0, 150))
                .check(Effort.times(150), schedule -> new World().run(schedule));
    }

    @Test
    void O2_theJobSucceedsWhereverItsFirstHostIsKilled() {
        int repeated = 0;
        for (int steps = 0; steps < 10; steps++) {
            List<Event> schedule = new ArrayList<>();
            for (int i = 0; i < steps; i++) {
                schedule.add(new Event(Action.STEP, 0));
            }
            schedule.add(new Event(Action.KILL, 0));
            World world = new World();
            world.run(schedule);
            assertThat(world.hasSucceeded()).as("killed after %d steps", steps).isTrue();
            repeated += world.started.size() - 1;
        }
        assertThat(repeated).as("a host was killed in the middle of its job").isPositive();
    }

    private static final class World {
        private final LocalLockSpace space = new LocalLockSpace(new VirtualTime(), 1, 42);
        private final JobRuns runs = JobRuns.of(new SteppedClient(space).client);
        private final List<Host> hosts = new ArrayList<>();
        private final List<Integer> started = new ArrayList<>();
        private final List<Integer> succeeded = new ArrayList<>();

        private final class Host {
            final SteppedClient process = new SteppedClient(space);
            final Once once = process.client.once("job", "key").withAttempts(ATTEMPTS);
            final CompletableFuture<String> end = once.lock().acquireAsync().thenCompose(this::holding);
            boolean fails;

            private CompletableFuture<String> holding(Lease lease) {
                return once.begin(lease)
                        .thenCompose(turn -> turn instanceof Attempt attempt
                                ? work(attempt)
                                : CompletableFuture.completedFuture("succeeded"))
                        .whenCompleteAsync((outcome, failure) -> lease.close(), process::later);
            }

            private CompletableFuture<String> work(Attempt attempt) {
                assertThat(started).doesNotContain(attempt.number());
                started.add(attempt.number());
                return CompletableFuture.runAsync(() -> {}, process::later).thenCompose(worked -> {
                    if (fails) {
                        return attempt.failed().thenApply(noted -> "failed");
                    }
                    succeeded.add(attempt.number());
                    return attempt.succeeded().thenApply(noted -> "succeeded");
                });
            }
        }

        void run(List<Event> schedule) {
            for (int i = 0; i < HOSTS; i++) {
                hosts.add(new Host());
            }
            schedule.forEach(event -> checked(() -> apply(event)));
            hosts.forEach(host -> host.process.endSessionIfDead());
            // Each host needs fewer than ten steps, and may wait for all others.
            for (int round = 0; round < 10 * HOSTS; round++) {
                hosts.forEach(host -> checked(host.process::step));
            }
            hosts.stream().filter(host -> !host.process.isDead()).forEach(this::checkEnd);
            assertThat(started).allMatch(number -> number <= ATTEMPTS);
            space.checkInvariants();
        }

        private void apply(Event event) {
            Host host = hosts.get(event.host());
            switch (event.action()) {
                case STEP -> host.process.step();
                case KILL -> host.process.kill();
                case END_SESSION -> host.process.endSessionIfDead();
                case TAKE_LOCK_AWAY -> space.submit(new Command.Revoke("job", Optional.empty(), Command.Urgency.NOW));
                case LET_FAIL -> host.fails = true;
            }
        }

        /** Checks that a success is final and true, and that no step takes an attempt back. */
        private void checked(Runnable step) {
            Optional<JobRun> before = runs.get("job", "key");
            step.run();
            Optional<JobRun> after = runs.get("job", "key");
            assertThat(after.map(JobRun::attempts).orElse(0))
                    .isGreaterThanOrEqualTo(before.map(JobRun::attempts).orElse(0));
            if (before.filter(run -> run.state() == JobRun.State.SUCCEEDED).isPresent()) {
                assertThat(after).isEqualTo(before);
                assertThat(succeeded).contains(after.orElseThrow().attempts());
            }
        }

        boolean hasSucceeded() {
            return runs.get("job", "key")
                    .filter(run -> run.state() == JobRun.State.SUCCEEDED)
                    .isPresent();
        }

        private void checkEnd(Host host) {
            assertThat(host.end).isDone();
            Object outcome = host.end
                    .handle((value, failure) -> failure == null ? value : (Object) UserCallbacks.cause(failure))
                    .join();
            if (outcome instanceof AttemptsExhaustedException used) {
                assertThat(used.run().attempts()).isEqualTo(ATTEMPTS);
            } else if (outcome.equals("succeeded")) {
                assertThat(hasSucceeded()).isTrue();
            } else if (!outcome.equals("failed")) {
                assertThat(outcome).isInstanceOf(NotHoldingException.class);
            }
        }
    }
}
