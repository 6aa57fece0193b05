package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockOptions;
import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.items.LynkItemLayout;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.dynamodb.locks.LockSimulation.Client;
import io.claviger.dynamodb.locks.LockSimulation.Name;
import io.claviger.dynamodb.locks.UnreliableLockTable.Fate;
import io.claviger.spi.TimeSource;
import io.claviger.testkit.Effort;
import io.claviger.testkit.Gen;
import io.claviger.testkit.Property;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random schedules of clients, network failures and table failures. None may break a rule: S1, S3, S7, S8, S9, S10, S15, S22, L3. */
@SuppressWarnings("MemberName")
@Tag("random")
class RandomSchedulesTest {
    static final List<Name> MUTEXES = List.of(new Name("a", 1), new Name("b", 1));
    static final List<Name> SEMAPHORES = List.of(new Name("a", 3), new Name("rw", Integer.MAX_VALUE));

    /** The total number of schedules. */
    private static final int SCHEDULES = Effort.times(1_000);

    /** In this many runs, each kind of failure occurs at least once. */
    private static final int ENOUGH = 100;

    private static final Duration FOR_EVER = Duration.ofNanos(-1);

    enum Kind {
        ASK,
        ASK_FOR_A_WHILE,
        TRY,
        RELEASE,
        CANCEL,
        RENEW,
        HAND_OVER,
        FREEZE,
        THAW,
        CRASH,
        /** A client crashes, and a new process tries once. */
        CRASH_AND_TRY,
        PASS,
        /** Longer than every lease and the margin after it. */
        PASS_LONG,
        FORGET,
        /** The table's time to live deletes what has expired. */
        DELETE_EXPIRED
    }

    /** One step of a schedule. The salt determines all random choices until the next step. */
    record Step(Kind kind, int client, int name, int amount, long salt) {}

    private static final Gen<Kind> KINDS = Gen.of(
            Kind.ASK,
            Kind.ASK,
            Kind.ASK,
            Kind.ASK_FOR_A_WHILE,
            Kind.TRY,
            Kind.RELEASE,
            Kind.RELEASE,
            Kind.RELEASE,
            Kind.CANCEL,
            Kind.RENEW,
            Kind.HAND_OVER,
            Kind.FREEZE,
            Kind.THAW,
            Kind.CRASH,
            Kind.CRASH_AND_TRY,
            Kind.PASS_LONG,
            Kind.PASS,
            Kind.PASS,
            Kind.PASS,
            Kind.PASS,
            Kind.FORGET,
            Kind.DELETE_EXPIRED);

    static final Gen<Step> STEPS = random -> new Step(
            KINDS.next(random), random.nextInt(3), random.nextInt(2), random.nextInt(1_000), random.nextLong(1L << 30));

    @Test
    void S1_S3_S8_S15_mutexesInARoughWorld() {
        check(NativeItemLayout::new, MUTEXES, SCHEDULES * 4 / 20);
    }

    @Test
    void S1_S10_S11_S15_semaphoresAndReadersAndWritersInARoughWorld() {
        check(NativeItemLayout::new, SEMAPHORES, SCHEDULES * 3 / 20);
    }

    @Test
    void S1_S3_S15_locksInTheLayoutOfLynkInARoughWorld() {
        check(time -> new LynkItemLayout(time, true), MUTEXES, SCHEDULES * 2 / 20);
    }

    @Test
    void S1_S3_S8_S15_locksInTheLayoutOfDynalockInARoughWorld() {
        check(time -> new DynalockItemLayout(time, true), MUTEXES, SCHEDULES / 20);
    }

    @Test
    void S1_S7_noLockIsGrantedWhileARevokedHolderMayWork() {
        for (List<Name> names : List.of(MUTEXES, SEMAPHORES)) {
            Property.of(RandomSchedulesTest.class, STEPS.lists(10, 40)).check(SCHEDULES / 10, steps -> {
                LockSimulation world = new LockSimulation(NativeItemLayout::new, names, 0);
                for (Step step : steps) {
                    if (step.salt() % 4 == 0) {
                        world.revoke(world.clients.get(step.client()), world.name(step.name()));
                    }
                    run(step, world);
                }
                world.judge();
            });
        }
    }

    @Test
    void S22_jobsAreNotSkippedWhileTheirLockIsFree() {
        checkJobs(NativeItemLayout::new, MUTEXES);
        checkJobs(NativeItemLayout::new, SEMAPHORES);
        checkJobs(time -> new LynkItemLayout(time, true), MUTEXES);
        checkJobs(time -> new DynalockItemLayout(time, true), MUTEXES);
    }

    /** In the other schedules, most locks are taken. Here a job starts twice, ends, and is followed by a pause. */
    private static void checkJobs(Function<TimeSource, LockItemLayout> layout, List<Name> names) {
        AtomicLong refusals = new AtomicLong();
        Property.of(RandomSchedulesTest.class, STEPS.lists(5, 15)).check(SCHEDULES / 40, steps -> {
            LockSimulation world = new LockSimulation(layout, names, 0);
            for (Step step : steps) {
                Client client = world.clients.get(step.client());
                Name name = world.name(step.name());
                Duration limit = Duration.ofMillis(step.salt() % 3 == 0 ? step.amount() : 0);
                LockOptions options =
                        step.salt() % 2 == 0 ? LockOptions.atLeast(LockSimulation.MINIMUM) : LockOptions.DEFAULT;
                for (int roughness : List.of(step.amount() % 4 * 30, 10)) {
                    client.table.rough(roughness, step.salt() + roughness);
                    world.ask(client, name, permits(name, step.amount()), limit, options);
                    world.pass(Duration.ofMillis(step.amount()));
                }
                if (step.kind() == Kind.CRASH || step.kind() == Kind.HAND_OVER) {
                    run(step, world);
                }
                world.pass(LockSimulation.LEASE);
                world.releaseAll();
                world.pass(Duration.ofMillis(step.salt() % 20_000));
            }
            world.judge();
            refusals.addAndGet(world.refusals.refusals());
        });
        assertThat(refusals.get()).as("refusals that were checked").isPositive();
    }

    static void check(Function<TimeSource, LockItemLayout> layout, List<Name> names, int runs) {
        AtomicLong grants = new AtomicLong();
        Map<Fate, Integer> accidents = new EnumMap<>(Fate.class);
        Property.of(RandomSchedulesTest.class, STEPS.lists(5, 40)).check(runs, steps -> {
            LockSimulation world = new LockSimulation(
                    layout, names, steps.isEmpty() ? 0 : steps.get(0).salt());
            steps.forEach(step -> run(step, world));
            world.judge();
            grants.addAndGet(world.grants);
            world.tellAccidents((fate, count) -> accidents.merge(fate, count, Integer::sum));
        });
        assertThat(grants.get()).as("the schedules come to something").isGreaterThan(2L * names.size());
        if (runs >= ENOUGH && System.getProperty(Property.SEED) == null) {
            assertThat(accidents).as("each accident happened").containsOnlyKeys(Fate.values());
        }
    }

    static void run(Step step, LockSimulation world) {
        Client client = world.clients.get(step.client());
        Name name = world.name(step.name());
        int permits = permits(name, step.amount());
        world.clients.forEach(each -> each.table.rough(step.amount() % 4 * 15, step.salt()));
        switch (step.kind()) {
            case ASK -> world.ask(client, name, permits, FOR_EVER, options(step));
            case ASK_FOR_A_WHILE ->
                world.ask(client, name, permits, Duration.ofMillis(1 + step.amount() * 3L), options(step));
            case TRY -> world.ask(client, name, permits, Duration.ZERO, options(step));
            case RELEASE -> world.release(client);
            case CANCEL -> world.cancel(client);
            case RENEW -> world.renew(client);
            case HAND_OVER -> world.handOver(client, world.clients.get((step.client() + 1) % world.clients.size()));
            case FREEZE -> world.freeze(client, true);
            case THAW -> world.freeze(client, false);
            case CRASH -> world.crash(step.client(), step.salt());
            case CRASH_AND_TRY -> {
                world.crash(step.client(), step.salt());
                world.ask(world.clients.get(step.client()), name, permits, Duration.ZERO, options(step));
            }
            case PASS_LONG -> world.pass(Duration.ofMillis(step.amount() * 30L));
            case PASS -> world.pass(Duration.ofMillis(step.amount() * 3L));
            case FORGET -> world.items.forgetReleased(world.time.wallMillis());
            case DELETE_EXPIRED -> world.items.deleteExpired(world.time.wallMillis());
        }
        world.pass(Duration.ofMillis(step.amount() % 50));
    }

    private static int permits(Name name, int amount) {
        if (name.capacity() == Integer.MAX_VALUE) {
            return amount % 3 == 0 ? name.capacity() : 1;
        }
        return 1 + amount % name.capacity();
    }

    private static LockOptions options(Step step) {
        LockOptions options =
                step.amount() % 5 == 0 ? LockOptions.manualLease(LockSimulation.LEASE) : LockOptions.DEFAULT;
        return step.amount() % 11 == 0 ? options.withAtLeast(LockSimulation.MINIMUM) : options;
    }
}
