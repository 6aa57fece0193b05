package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockOptions;
import io.claviger.UnavailableException;
import io.claviger.backend.UserCallbacks;
import io.claviger.client.SimulatedClients.Client;
import io.claviger.client.SimulatedClients.Name;
import io.claviger.test.VirtualTime;
import io.claviger.testkit.Effort;
import io.claviger.testkit.Gen;
import io.claviger.testkit.Property;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs random schedules of clients, crashes and network faults. No rule may be broken, and no claim may stay without an owner. */
@SuppressWarnings("MemberName")
@Tag("random")
class RandomSchedulesTest {
    private static final int SCHEDULES = Effort.times(500);
    private static final int BURST = 6;
    private static final Duration MINIMUM = Duration.ofSeconds(3);

    private static final Name MUTEX = new Name("mutex", 1);
    private static final Name SEMAPHORE = new Name("semaphore", 3);
    private static final Name READERS_AND_WRITERS = new Name("readers and writers", Integer.MAX_VALUE);
    private static final Gen<Name> NAMES = Gen.of(MUTEX, MUTEX, MUTEX, SEMAPHORE, READERS_AND_WRITERS);

    private enum Kind {
        ASK,
        ASK_FOR_A_WHILE,
        TRY,
        RELEASE,
        CANCEL,
        RENEW,
        HAND_OVER,
        REVOKE,
        FREEZE,
        SUSPEND,
        CUT,
        CUT_HERE,
        STALL,
        REFUSE,
        LOSE,
        HOLD_UP,
        HEAL,
        RESTART,
        FREEZE_NODE,
        SLOW_DISK,
        PUT,
        FULL_DISK,
        FULL_MEMORY,
        CONNECTION_LIMIT,
        PASS
    }

    private record Step(Kind kind, int client, Name name, int amount) {}

    private static final Gen<Kind> KINDS = Gen.of(
            Kind.ASK,
            Kind.ASK_FOR_A_WHILE,
            Kind.ASK_FOR_A_WHILE,
            Kind.ASK_FOR_A_WHILE,
            Kind.ASK_FOR_A_WHILE,
            Kind.TRY,
            Kind.RELEASE,
            Kind.RELEASE,
            Kind.CANCEL,
            Kind.RENEW,
            Kind.HAND_OVER,
            Kind.REVOKE,
            Kind.FREEZE,
            Kind.SUSPEND,
            Kind.CUT,
            Kind.CUT_HERE,
            Kind.STALL,
            Kind.REFUSE,
            Kind.LOSE,
            Kind.HOLD_UP,
            Kind.HOLD_UP,
            Kind.HEAL,
            Kind.HEAL,
            Kind.HEAL,
            Kind.RESTART,
            Kind.FREEZE_NODE,
            Kind.SLOW_DISK,
            Kind.PUT,
            Kind.PUT,
            Kind.FULL_DISK,
            Kind.FULL_MEMORY,
            Kind.CONNECTION_LIMIT,
            Kind.HEAL,
            Kind.PASS,
            Kind.PASS,
            Kind.PASS);

    private static final Gen<Step> STEPS =
            random -> new Step(KINDS.next(random), random.nextInt(3), NAMES.next(random), random.nextInt(1_000));

    @Test
    void S1_S3_S7_S9_S13_L5_nothingIsHeldTwiceOrLeftBehind() {
        check(VolatileVirtualServer::new);
    }

    @Test
    void S1_S3_S6_S7_S9_S12_L5_norIsItWhenADurableServerRestartsOrItsDiskStalls() {
        check(DurableVirtualServer::new);
    }

    /** Each burst is followed by a fault, and some end with an outage that makes their early requests fail. */
    @Test
    void L5_S9_requestsThatWereSentEarlyLeaveNoLockBehind() {
        AtomicLong failedEarly = new AtomicLong();
        Property.of(RandomSchedulesTest.class, STEPS.lists(4, 16)).check(SCHEDULES / 5, steps -> {
            SimulatedClients world = new SimulatedClients(VolatileVirtualServer::new);
            for (Step step : steps) {
                Client client = world.clients.get(step.client());
                world.heal();
                world.measureDistance(client);
                client.wire.holdUp(step.amount() % 2 == 0, true);
                int sent = client.wire.commandsSent.get();
                int before = client.requests.size();
                for (int i = 0; i < BURST; i++) {
                    int amount = step.amount() / (i + 1);
                    Optional<Duration> limit = amount % 3 == 0
                            ? Optional.empty()
                            : Optional.of(Duration.ofMillis(amount % 3 == 1 ? 0 : amount));
                    world.ask(client, step.name(), permits(step.name(), amount), limit, options(amount));
                    world.network.settle();
                }
                boolean areAllSent = client.wire.commandsSent.get() - sent == BURST;
                run(step, world);
                if (step.amount() % 5 < 3) {
                    client.wire.refuse(true);
                    client.wire.cutHere();
                    world.pass(Duration.ofMillis(2L * step.amount()));
                }
                failedEarly.addAndGet(client.requests.stream()
                        .skip(before)
                        .filter(request -> areAllSent && isUnavailable(request))
                        .count());
            }
            world.judge();
        });
        assertThat(failedEarly.get()).as("early requests that have failed").isPositive();
    }

    @Test
    void S22_aFreeLockIsNotReportedAsTaken() {
        checkJobs(VolatileVirtualServer::new);
        checkJobs(DurableVirtualServer::new);
    }

    /** In the other schedules, most locks are taken. Here each job meets a slow or lost response and another fault, and then ends. */
    private static void checkJobs(BiFunction<VirtualTime, Executor, VirtualServer> server) {
        AtomicLong refusals = new AtomicLong();
        Property.of(RandomSchedulesTest.class, STEPS.lists(4, 12)).check(SCHEDULES / 10, steps -> {
            SimulatedClients world = new SimulatedClients(server);
            for (Step step : steps) {
                Client client = world.clients.get(step.client());
                int amount = step.amount();
                run(new Step(amount % 7 < 4 ? Kind.HOLD_UP : Kind.LOSE, step.client(), step.name(), amount), world);
                world.pass(Duration.ofMillis(amount % 11 * 300L));
                Duration limit = Duration.ofMillis(amount % 5 < 3 ? 0 : amount);
                LockOptions options =
                        amount % 8 < 4 ? options(amount) : options(amount).withAtLeast(MINIMUM);
                world.ask(client, step.name(), permits(step.name(), amount), Optional.of(limit), options);
                world.pass(Duration.ofMillis(amount % 13 * 150L));
                run(step, world);
                world.heal();
                world.release(step.name());
            }
            world.judge();
            refusals.addAndGet(world.refusals.refusals());
        });
        assertThat(refusals.get()).as("refusals that were checked").isPositive();
    }

    private static boolean isUnavailable(CompletableFuture<?> request) {
        return request.handle((done, failure) ->
                        failure != null && UserCallbacks.cause(failure) instanceof UnavailableException)
                .getNow(false);
    }

    private static void check(BiFunction<VirtualTime, Executor, VirtualServer> server) {
        AtomicLong grants = new AtomicLong();
        Property.of(RandomSchedulesTest.class, STEPS.lists(20, 80)).check(SCHEDULES / 2, steps -> {
            SimulatedClients world = new SimulatedClients(server);
            // A watch makes its client send pings, so some clients have none.
            world.clients.stream().skip(steps.size() % 4).forEach(client -> world.watchers.watch(client.wire.locks));
            steps.forEach(step -> run(step, world));
            world.judge();
            grants.addAndGet(world.grants());
        });
        assertThat(grants.get()).as("grants").isPositive();
    }

    private static void run(Step step, SimulatedClients world) {
        Client client = world.clients.get(step.client());
        Name name = step.name();
        int amount = step.amount();
        Duration limit = Duration.ofMillis(1 + amount * 3L);
        switch (step.kind()) {
            case ASK -> world.ask(client, name, permits(name, amount), Optional.empty(), options(amount));
            case ASK_FOR_A_WHILE -> world.ask(client, name, permits(name, amount), Optional.of(limit), options(amount));
            case TRY -> world.ask(client, name, permits(name, amount), Optional.of(Duration.ZERO), options(amount));
            case RELEASE -> world.release(name);
            case CANCEL -> world.cancel(client);
            case RENEW -> world.renew(name);
            case HAND_OVER -> world.handOver(name, client);
            case REVOKE -> world.network.revoke(name.text());
            case FREEZE -> client.freeze(true);
            case SUSPEND -> world.network.time.suspend(Duration.ofMillis(amount * 10L));
            case CUT -> client.wire.cut();
            case CUT_HERE -> client.wire.cutHere();
            case STALL -> client.wire.stall();
            case REFUSE -> client.wire.refuse(true);
            case LOSE -> client.lose(amount % 3 != 0, amount % 3 != 1);
            case HOLD_UP -> client.wire.holdUp(amount % 3 != 0, amount % 3 != 1);
            case HEAL -> world.heal();
            case RESTART -> world.restart();
            case FREEZE_NODE -> world.freezeNode(step.client(), amount % 2 == 0);
            case SLOW_DISK -> world.slowDisk(Duration.ofMillis(amount % 3 == 0 ? amount * 3L : amount % 20));
            case PUT -> world.put(client);
            case FULL_DISK -> world.network.fullDisk(true);
            case FULL_MEMORY -> world.network.fullMemory(true);
            case CONNECTION_LIMIT -> world.network.connectionLimit(true);
            case PASS -> world.pass(Duration.ofMillis(amount * 3L));
        }
        world.pass(Duration.ofMillis(amount % 50));
    }

    private static int permits(Name name, int amount) {
        if (name.capacity() == Integer.MAX_VALUE) {
            return amount % 3 == 0 ? name.capacity() : 1;
        }
        return 1 + amount % name.capacity();
    }

    private static LockOptions options(int amount) {
        return switch (amount % 4) {
            case 0 -> LockOptions.lease(SimulatedClients.LEASE);
            case 1 -> LockOptions.manualLease(SimulatedClients.LEASE);
            default -> LockOptions.DEFAULT;
        };
    }
}
