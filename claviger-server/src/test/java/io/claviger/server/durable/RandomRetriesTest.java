package io.claviger.server.durable;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.Rejection;
import io.claviger.engine.SessionKind;
import io.claviger.test.VirtualTime;
import io.claviger.testkit.Effort;
import io.claviger.testkit.Gen;
import io.claviger.testkit.Property;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Sends commands and their retries in random schedules, while the disk fills or stalls and the memory runs out. A
 * rejection must mean that no copy of its command has taken effect.
 */
@Tag("random")
class RandomRetriesTest {
    /** So small that a few writes fill the queue for the disk. */
    private static final long WAITING_BYTES = 16 * 1024;

    private static final Bytes VALUE = Bytes.copyOf(new byte[2_000]);

    private enum Kind {
        PUT,
        ACQUIRE,
        HAND_OFF,
        RETRY,
        RETRY_BY_KEY,
        FILL_DISK,
        FILL_MEMORY,
        STALL_DISK,
        HEAL
    }

    private record Step(Kind kind, int pick) {}

    private static final Gen<Kind> KINDS = Gen.of(Kind.values());
    private static final Gen<Step> STEPS =
            random -> new Step(random.nextInt(3) == 0 ? Kind.RETRY : KINDS.next(random), random.nextInt(1_000));

    @Test
    void S8_K4_aRejectionMeansThatNoCopyHasTakenEffect() {
        Property.of(RandomRetriesTest.class, STEPS.lists(10, 60)).check(Effort.times(300), steps -> {
            World world = new World();
            steps.forEach(world::run);
            world.judge();
        });
    }

    /** A server with one session, whose client acknowledges nothing. */
    private static final class World {
        private final ArrayDeque<Runnable> turns = new ArrayDeque<>();
        private final LockMachine machine = new LockMachine(1, 42);
        private final MemoryLog log = new MemoryLog();
        private final List<String> violations = new ArrayList<>();
        private final List<Command> sent = new ArrayList<>();
        private final List<CompletableFuture<?>> replies = new ArrayList<>();
        private final ReplicatedSequencer sequencer;
        private long sequence;

        World() {
            ReplicatedEngineState state = new ReplicatedEngineState(broken -> violations.add("halted: " + broken));
            log.start(state);
            sequencer = new ReplicatedSequencer(
                    turns::add, () -> true, new VirtualTime(), log, state.halt(), machine, WAITING_BYTES);
            state.handOverTo(sequencer);
            submit(new Command.OpenSession(1, SessionKind.TIMED, 10_000_000_000L, new OwnerKey(0, 1), "client"));
        }

        void run(Step step) {
            Command earlier = sent.isEmpty() ? null : sent.get(step.pick() % sent.size());
            Origin next = new Origin(1, 1, ++sequence, 0);
            switch (step.kind()) {
                case PUT ->
                    send(new Command.PutRecord(next, "k" + sequence, VALUE, 0, Command.ANY_VERSION, Optional.empty()));
                case ACQUIRE -> send(acquire(next, "n" + sequence % 4, new OwnerKey(1, sequence)));
                case HAND_OFF -> {
                    if (earlier instanceof Command.Acquire held) {
                        send(new Command.HandOff(next, held.key(), new OwnerKey(2, sequence), 10_000_000_000L));
                    }
                }
                case RETRY -> Optional.ofNullable(earlier).ifPresent(this::submit);
                case RETRY_BY_KEY -> {
                    // A client does this only after the reply that its request waits.
                    if (earlier instanceof Command.Acquire asked
                            && machine.position(asked.key()).isPresent()) {
                        send(acquire(next, asked.name(), asked.key()));
                    }
                }
                case FILL_DISK -> sequencer.diskFull(true);
                case FILL_MEMORY -> submit(new Command.LimitMemory(EngineLimits.MAX_RECORD_BYTES, 0));
                case STALL_DISK -> log.fast = false;
                case HEAL -> heal();
            }
        }

        private static Command acquire(Origin origin, String name, OwnerKey key) {
            return new Command.Acquire(origin, name, key, 1, 1, 0, Command.Waiting.QUEUE);
        }

        private void send(Command command) {
            sent.add(command);
            submit(command);
        }

        private void submit(Command command) {
            replies.add(sequencer.submit(command).toCompletableFuture().thenAccept(reply -> {
                if (reply instanceof Event.Rejected rejected
                        && isForLackOfRoom(rejected.reason())
                        && hasTakenEffect(command)) {
                    violations.add(reply + " for " + command);
                }
            }));
            while (!turns.isEmpty()) {
                turns.remove().run();
            }
        }

        private static boolean isForLackOfRoom(Rejection reason) {
            return reason == Rejection.NO_STORAGE || reason == Rejection.NO_MEMORY;
        }

        private boolean hasTakenEffect(Command command) {
            if (command instanceof Command.Acquire acquire) {
                return machine.isHeld(1, acquire.key())
                        || machine.position(acquire.key()).isPresent();
            }
            if (command instanceof Command.HandOff handOff) {
                return machine.nameHeldBy(handOff.ticket()).isPresent();
            }
            return command instanceof Command.PutRecord put
                    && machine.record(put.key()).isPresent();
        }

        private void heal() {
            log.fast = true;
            log.write();
            sequencer.diskFull(false);
            submit(new Command.LimitMemory(EngineLimits.MAX_RECORD_BYTES, Long.MAX_VALUE));
        }

        void judge() {
            heal();
            machine.checkInvariants();
            assertThat(violations).isEmpty();
            assertThat(replies).allMatch(reply -> reply.isDone() && !reply.isCompletedExceptionally());
        }
    }
}
