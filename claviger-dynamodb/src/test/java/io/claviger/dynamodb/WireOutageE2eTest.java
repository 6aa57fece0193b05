package io.claviger.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.locks.ParallelTrials;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * One client meets a fault at each attempt of every write, while another client has none. The first client loses its
 * lock in time. It is told that its other requests are uncertain. In the end all locks are free.
 */
@Tag("full") // waits for leases to expire
@SuppressWarnings("MemberName")
class WireOutageE2eTest {
    private static final Duration LEASE = Duration.ofSeconds(4);
    private static final Duration TIMEOUT = Duration.ofSeconds(40);
    private static final int AT_A_TIME = 15;

    /** The slowest faults come first, so that no trial has to wait for them at the end. */
    private static final List<DynamoFault> FAULTS = List.of(
            DynamoFault.slowRequest(Duration.ofSeconds(5)),
            DynamoFault.APPLIED_BUT_ERROR,
            DynamoFault.SERVER_ERROR,
            DynamoFault.OVER_CAPACITY,
            DynamoFault.CUT);

    private static ParallelTrials<Case> trials;

    /** A fault, and the layout of the table whose clients meet it. */
    record Case(DynamoLayout layout, DynamoFault fault) {}

    static Stream<Case> cases() {
        return FAULTS.stream()
                .flatMap(fault -> Stream.of(DynamoLayout.values()).map(layout -> new Case(layout, fault)));
    }

    @BeforeAll
    static void begin() {
        trials = new ParallelTrials<>(AT_A_TIME, cases().toList(), each -> new Outage(each).run());
    }

    @AfterAll
    static void end() {
        trials.close();
    }

    @ParameterizedTest
    @MethodSource("cases")
    void S1_S3_S7_holderWithoutAnswersIsToldBeforeTheNextIsGranted_andNothingStaysTaken(Case each) {
        trials.check(each);
    }

    /** The trial of one case. */
    private static final class Outage {
        private final Case known;
        private final FaultyEmulatorTable wire;

        Outage(Case each) {
            this.known = each;
            this.wire = new FaultyEmulatorTable(each.layout(), LEASE);
        }

        void run() throws Exception {
            try (wire) {
                LockClient rough = wire.rough("rough");
                LockClient smooth = wire.smooth();
                Lease held = take(rough, "held");
                Lease released = take(rough, "released");
                Lease handedOff = take(rough, "handed-off");
                List<LossReason> losses = new CopyOnWriteArrayList<>();
                held.onLost(losses::add);
                CompletableFuture<Boolean> toldInTime = new CompletableFuture<>();
                CompletableFuture<Lease> next = smooth.lock("held").acquireAsync();
                next.thenAccept(lease -> toldInTime.complete(!losses.isEmpty() && !held.isValid()));
                wire.breakAllWrites(known.fault());
                CompletableFuture<?> asked = rough.lock("asked").tryAcquireAsync();
                CompletableFuture<?> release = released.releaseAsync();
                CompletableFuture<?> handOff = handedOff.handOffAsync(LEASE);
                Records records = hasRecords() ? new Records(rough, smooth) : null;
                assertThat(toldInTime.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                        .as("S7")
                        .isTrue();
                assertThat(losses).containsExactly(LossReason.SERVER_UNREACHABLE);
                assertThat(next.join().token()).as("S3").isGreaterThan(held.token());
                assertUncertain(asked);
                assertUncertain(release);
                assertUncertain(handOff);
                if (records != null) {
                    records.assertUncertain();
                }
                wire.faults.heal();
                Lease afterAsked = take(smooth, "asked");
                assertThat(take(smooth, "released").token()).as("S3").isGreaterThan(released.token());
                assertThat(take(smooth, "handed-off").token()).as("S3").isGreaterThan(handedOff.token());
                wire.faults.awaitArrivals(TIMEOUT);
                // Requests that arrived late have taken no lock away.
                next.join().renew();
                afterAsked.renew();
                if (records != null) {
                    records.assertAtMostOneWrite(known.fault());
                }
                assertThat(wire.faults.incidents())
                        .as("what really happened")
                        .hasSizeGreaterThan(4)
                        .allMatch(incident -> incident.fault.equals(known.fault()));
            }
        }

        /** A write of a record is retried for a long time, so only some cases include records. */
        private boolean hasRecords() {
            return known.layout() == DynamoLayout.DYNALOCK
                    && Set.of(DynamoFault.APPLIED_BUT_ERROR, DynamoFault.SERVER_ERROR)
                            .contains(known.fault());
        }

        /** Acquires a lock that is free or must become free. */
        private static Lease take(LockClient client, String name) throws InterruptedException {
            return client.lock(name)
                    .acquire(TIMEOUT)
                    .orElseThrow(() -> new AssertionError("L3: '" + name + "' is never free"));
        }

        private static void assertUncertain(CompletableFuture<?> asked) throws Exception {
            try {
                throw new AssertionError("answered: " + asked.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
            } catch (ExecutionException failed) {
                assertThat(failed.getCause()).isInstanceOfAny(IndeterminateException.class, UnavailableException.class);
            }
        }
    }

    /** Writes of records during the outage. */
    private static final class Records {
        private final KeyValueStore smooth;
        private final Entry before;
        private final List<CompletableFuture<?>> writes;

        Records(LockClient rough, LockClient smooth) throws InterruptedException {
            this.smooth = smooth.keyValues();
            KeyValueStore store = rough.keyValues();
            before = this.smooth.put("key", Value.text("before"));
            Lease guard = Outage.take(smooth, "guard");
            writes = List.of(
                    store.putAsync("key", Value.text("put")),
                    store.atomicPutAsync("key", Value.text("atomic put"), before.version()),
                    store.atomicDeleteAsync("key", before.version()),
                    store.ifHolding("guard", guard.token()).putAsync("key", Value.text("guarded put")));
        }

        void assertUncertain() throws Exception {
            for (CompletableFuture<?> write : writes) {
                Outage.assertUncertain(write);
            }
        }

        void assertAtMostOneWrite(DynamoFault fault) {
            boolean applied = fault.equals(DynamoFault.APPLIED_BUT_ERROR);
            long version = smooth.put("key", Value.text("after")).version();
            assertThat(version)
                    .as("K4")
                    .isBetween(before.version() + (applied ? 2 : 1), before.version() + 1 + writes.size());
        }
    }
}
