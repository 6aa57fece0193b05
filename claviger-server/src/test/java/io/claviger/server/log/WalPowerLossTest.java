package io.claviger.server.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.testkit.Effort;
import io.claviger.testkit.Gen;
import io.claviger.testkit.Property;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the log when the power fails or the disk fails, at random moments. */
@SuppressWarnings("MemberName")
@Tag("random")
class WalPowerLossTest {
    private static final int SCHEDULES = Effort.times(50);
    private static final int LOSSES_PER_OPERATION = Effort.times(3);

    private enum Kind {
        APPEND,
        APPEND_MANY,
        WRITE,
        ALLOCATE,
        RUN,
        SNAPSHOT,
        KILL,
        LOSE_POWER,
        CRASH_SOON,
        FAIL_SYNC,
        FILL_DISK,
        FREE_DISK
    }

    private record Step(Kind kind, int amount) {}

    private static final Gen<Kind> KINDS = Gen.of(Kind.values());

    private static final Gen<Step> STEPS = random -> {
        Kind kind = random.nextBoolean() ? Kind.APPEND_MANY : KINDS.next(random);
        return new Step(kind, random.nextInt(1_000));
    };

    @Test
    void S12_noConfirmedEntryIsLost_whateverHappensToProcessAndDisk() {
        Property.of(WalPowerLossTest.class, STEPS.lists(10, 100)).check(SCHEDULES / 2, steps -> {
            World world = new World(steps.hashCode());
            for (Step step : steps) {
                world.run(step);
            }
            world.recoverFully();
        });
    }

    @Test
    void S12_noConfirmedEntryIsLost_whenThePowerFailsBetweenAnyTwoOperations() throws IOException {
        int endOfScenario = Integer.MAX_VALUE;
        for (int operations = 1; operations < endOfScenario; operations++) {
            for (int seed = 0; seed < LOSSES_PER_OPERATION; seed++) {
                World world = new World(seed);
                world.disk.crashAfter(operations);
                for (int i = 0; i < 8 && world.restarts == 0; i++) {
                    world.run(new Step(Kind.APPEND_MANY, 900));
                    world.run(new Step(i % 4 == 3 ? Kind.SNAPSHOT : Kind.RUN, 0));
                }
                if (world.restarts == 0) {
                    endOfScenario = operations;
                }
                world.recoverFully();
            }
        }
    }

    @Test
    void S12_theFirstStartCanBeRepeatedAfterACrash() throws IOException {
        boolean crashed = true;
        for (int operations = 1; crashed; operations++) {
            SimulatedDisk disk = new SimulatedDisk();
            disk.crashAfter(operations);
            try {
                SimulatedServer.start(disk);
            } catch (IOException expected) {
                assertThat(disk.hasCrashed()).isTrue();
            }
            crashed = disk.hasCrashed();
            disk.restart();
            SimulatedServer server = SimulatedServer.start(disk);
            server.append("a");
            server.run();
            disk.losePower(new SplittableRandom(operations));
            assertThat(SimulatedServer.start(disk).entries).containsExactly("a!");
        }
    }

    /** A machine with a server, which is restarted whenever it ends. */
    private static final class World {
        final SimulatedDisk disk = new SimulatedDisk();
        int restarts;
        private final RandomGenerator random;
        private SimulatedServer server;

        /** All entries in the order in which they were appended, without those that were lost in a restart. */
        private List<String> appended = new ArrayList<>();

        World(long seed) throws IOException {
            random = new SplittableRandom(seed);
            server = SimulatedServer.start(disk);
        }

        void run(Step step) throws IOException {
            int amount = step.amount();
            switch (step.kind()) {
                case APPEND -> append(amount);
                case APPEND_MANY -> {
                    for (int i = 0; i < amount / 100; i++) {
                        append(amount * i % 1_000);
                    }
                    server.run();
                }
                case WRITE -> server.writer.runNext();
                case ALLOCATE -> server.space.runNext();
                case RUN -> server.run();
                case SNAPSHOT -> storeSnapshot();
                case KILL -> restart(false);
                case LOSE_POWER -> restart(true);
                case CRASH_SOON -> disk.crashAfter(1 + amount % 20);
                case FAIL_SYNC -> disk.failSyncAfter(amount % 5);
                case FILL_DISK -> disk.leaveFree(amount * 50L);
                case FREE_DISK -> {
                    disk.leaveFree(Long.MAX_VALUE);
                    server.later.runNext();
                }
            }
            if (disk.hasCrashed() || server.failed) {
                restart(random.nextBoolean());
            }
        }

        private void append(int length) {
            String text = appended.size() + "-" + "x".repeat(length);
            appended.add(text + "!");
            server.append(text);
        }

        private void storeSnapshot() {
            try {
                server.storeSnapshot();
            } catch (IOException failed) {
                // The disk has crashed or is full. The next snapshot will be complete.
                return;
            }
        }

        /** Restarts the server. The first attempts use a disk that may crash. */
        private void restart(boolean powerLoss) throws IOException {
            restarts++;
            end(powerLoss);
            disk.crashAfter(1 + random.nextInt(20));
            try {
                start();
            } catch (IOException failed) {
                assertThat(disk.hasCrashed()).as(failed.toString()).isTrue();
            }
            end(random.nextBoolean());
            start();
        }

        private void end(boolean powerLoss) {
            if (powerLoss) {
                disk.losePower(random);
            } else {
                disk.restart();
            }
        }

        private void start() throws IOException {
            List<String> confirmed = server.entries;
            server = SimulatedServer.start(disk);
            assertThat(beginning(server.entries, confirmed.size())).isEqualTo(confirmed);
            assertThat(beginning(appended, server.entries.size())).isEqualTo(server.entries);
            appended = new ArrayList<>(server.entries);
        }

        private static List<String> beginning(List<String> entries, int size) {
            return entries.subList(0, Math.min(size, entries.size()));
        }

        /** Ends all simulated failures. After that, the server must work again and still have all confirmed entries. */
        void recoverFully() throws IOException {
            disk.restart();
            disk.leaveFree(Long.MAX_VALUE);
            server.later.runNext();
            append(10);
            server.run();
            assertThat(server.entries).isEqualTo(appended);
            assertThat(server.diskFull).isFalse();
            restart(true);
            assertThat(server.entries).isEqualTo(appended);
        }
    }
}
