package io.claviger.dynamodb;

import static io.claviger.dynamodb.FaultyEmulatorTable.UPDATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Holder;
import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.FaultyHttpClient.Incident;
import io.claviger.dynamodb.locks.ParallelTrials;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The life of a lock over a real wire with the real SDK. The first attempt of each request meets a fault. The result
 * must be the same as without the fault.
 */
@SuppressWarnings("MemberName")
@Tag("full") // tries each fault on the emulator
class WireFaultsE2eTest {
    /** Long enough that a copy of an unanswered request follows after 1 s. A shorter lease would shorten that. */
    private static final Duration LEASE = Duration.ofSeconds(12);

    /** For faults that need no time limit. No test waits this long. */
    private static final Duration LONG_LEASE = Duration.ofMinutes(10);

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration SOON = Duration.ofMillis(200);
    private static final int AT_A_TIME = 12;
    private static final int MOST_TRIES = 10;
    private static final String NAME = "x";

    /** So long that a copy is sent before the first request arrives. */
    private static final Duration OVERTAKEN = Duration.ofMillis(1_300);

    /** Longer than the timeout of a call. */
    private static final DynamoFault SLOW_RESPONSE = DynamoFault.slowAnswer(Duration.ofSeconds(10));

    private static final DynamoFault SLOW_REQUEST = DynamoFault.slowRequest(OVERTAKEN);

    /** These faults need the real time limits of requests, which a busy machine may exceed without a fault. */
    static final Set<DynamoFault> SLOW = Set.of(SLOW_REQUEST, SLOW_RESPONSE);

    /** With these faults, the table has applied the request before its client notices anything. */
    private static final Set<DynamoFault> APPLIED_FIRST =
            Set.of(DynamoFault.APPLIED_BUT_ERROR, DynamoFault.APPLIED_BUT_CUT, SLOW_RESPONSE);

    static final List<DynamoFault> FAULTS = List.of(
            DynamoFault.APPLIED_BUT_ERROR,
            DynamoFault.APPLIED_BUT_CUT,
            DynamoFault.OVER_CAPACITY,
            DynamoFault.THROTTLED,
            DynamoFault.SERVER_ERROR,
            DynamoFault.UNAVAILABLE,
            SLOW_REQUEST,
            SLOW_RESPONSE,
            DynamoFault.CUT,
            DynamoFault.late(SOON),
            DynamoFault.duplicated(SOON),
            DynamoFault.TRANSACTION_CONFLICT);

    private static ParallelTrials<Case> trials;

    /** A fault, and the layout of the table whose clients meet it. */
    record Case(DynamoLayout layout, DynamoFault fault) {}

    static Stream<Case> cases() {
        return Stream.of(DynamoLayout.values())
                .flatMap(layout ->
                        FAULTS.stream().filter(fault -> !SLOW.contains(fault)).map(fault -> new Case(layout, fault)));
    }

    @BeforeAll
    static void begin() {
        trials = new ParallelTrials<>(AT_A_TIME, cases().toList(), each -> new Life(each).run());
    }

    @AfterAll
    static void end() {
        trials.close();
    }

    @ParameterizedTest
    @MethodSource("cases")
    void S1_S3_S8_accidentsOnTheWireAreNeitherRivalsNorLosses(Case each) {
        trials.check(each);
    }

    @ParameterizedTest
    @EnumSource
    void S1_S3_S8_unansweredAttemptsAreNeitherRivalsNorLosses(DynamoLayout layout) {
        List<Case> cases = SLOW.stream().map(fault -> new Case(layout, fault)).toList();
        try (ParallelTrials<Case> slow = new ParallelTrials<>(cases.size(), cases, each -> new Life(each).run())) {
            cases.forEach(slow::check);
        }
    }

    /** The trial of one case. */
    private static final class Life {
        private final DynamoFault fault;
        private final FaultyEmulatorTable wire;
        private final Duration length;
        private int foretold;
        private long newest;

        Life(Case each) {
            this.fault = each.fault();
            this.length = SLOW.contains(fault) ? LEASE : LONG_LEASE;
            this.wire = new FaultyEmulatorTable(each.layout(), length, !SLOW.contains(fault));
        }

        void run() throws InterruptedException {
            try (wire) {
                LockClient a = wire.rough("a");
                LockClient b = wire.rough("b");
                LockClient rival = wire.smooth();
                takeAndLeave(rival);
                Lease lease = acquire(a);
                List<LossReason> losses = new CopyOnWriteArrayList<>();
                lease.onLost(losses::add);
                renew(lease);
                assertThat(tried(rival)).as("S1").isEmpty();
                String text = handOff(lease);
                assertThat(tried(rival)).as("S1, while it is parked").isEmpty();
                Lease adopted = adopt(b, text);
                adopted.onLost(losses::add);
                assertThatThrownBy(() -> a.adopt(text)).isInstanceOf(RejectedException.class);
                assertThat(tried(rival)).as("S1, adopted").isEmpty();
                release(adopted);
                takeAndLeave(rival);
                assertThat(losses).as("S8").isEmpty();
                assertThat(wire.faults.incidents())
                        .as("what really happened")
                        .hasSize(foretold)
                        .allMatch(incident -> incident.fault.equals(fault));
            }
        }

        /** Makes the next request of an operation meet the fault. */
        private void foretell(String operation) {
            wire.faults.next(operation, fault);
            foretold++;
        }

        /** Waits until late copies have arrived, and checks that the faults occurred. */
        private void settle() {
            wire.faults.awaitArrivals(TIMEOUT);
            List<Incident> incidents = wire.faults.incidents();
            assertThat(incidents).hasSize(foretold);
            if (APPLIED_FIRST.contains(fault)) {
                assertThat(incidents).allMatch(Incident::isApplied);
            }
        }

        private void numbered(Lease lease) {
            assertThat(lease.token().value()).as("S3").isGreaterThan(newest);
            newest = lease.token().value();
        }

        /** Tries to acquire the lock without a fault. On a busy machine even this may time out, so it is repeated. */
        private static Optional<Lease> tried(LockClient client) {
            for (int i = 1; ; i++) {
                try {
                    return client.lock(NAME).tryAcquire();
                } catch (IndeterminateException | UnavailableException slow) {
                    if (i == MOST_TRIES) {
                        throw slow;
                    }
                }
            }
        }

        private void takeAndLeave(LockClient client) {
            Lease lease = tried(client).orElseThrow(() -> new AssertionError("it is not free"));
            numbered(lease);
            lease.release();
        }

        private Lease acquire(LockClient client) throws InterruptedException {
            long start = System.nanoTime();
            foretell(wire.acquires());
            Lease lease = client.lock(NAME, LockOptions.manualLease(length))
                    .acquire(TIMEOUT)
                    .orElseThrow();
            assertThat(Duration.ofNanos(System.nanoTime() - start))
                    .as("nobody's lease was waited for")
                    .isLessThan(length);
            settle();
            lease.checkpoint();
            numbered(lease);
            assertThat(client.holders(NAME))
                    .as("one grant, one number")
                    .extracting(Holder::token)
                    .containsExactly(lease.token());
            lease.renew();
            if (wire.layout != DynamoLayout.NATIVE) {
                drawUnderTheFault(client);
            }
            return lease;
        }

        /** In these layouts, drawing the token is a separate write. This checks the fault on that write. */
        private void drawUnderTheFault(LockClient client) throws InterruptedException {
            wire.foretellDraw(fault);
            foretold++;
            Lease first = client.lock("drawn").acquire(TIMEOUT).orElseThrow();
            settle();
            first.checkpoint();
            first.release();
            Lease second = client.lock("drawn").acquire(TIMEOUT).orElseThrow();
            assertThat(second.token()).as("S3").isGreaterThan(first.token());
            second.release();
        }

        private void renew(Lease lease) {
            foretell(UPDATE);
            lease.renew();
            settle();
            lease.renew();
            lease.checkpoint();
        }

        private String handOff(Lease lease) {
            foretell(UPDATE);
            String text = lease.handOff(TIMEOUT);
            settle();
            assertThat(lease.isValid()).isFalse();
            return text;
        }

        private Lease adopt(LockClient client, String text) {
            foretell(UPDATE);
            Lease lease = client.adopt(text);
            settle();
            lease.renew();
            numbered(lease);
            return lease;
        }

        private void release(Lease lease) {
            foretell(wire.releases());
            lease.release();
            settle();
        }
    }
}
