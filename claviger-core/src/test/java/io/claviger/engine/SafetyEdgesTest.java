package io.claviger.engine;

import static io.claviger.engine.EngineTestBench.key;
import static io.claviger.engine.EngineTestBench.token;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.engine.Command.Urgency;
import io.claviger.engine.Command.Waiting;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Rare states in which a small mistake of the engine would give two holders, lose a write, or let replicas differ. */
class SafetyEdgesTest {
    private final EngineTestBench bench = new EngineTestBench();

    private void put(long session, String key, int bytes, Duration ttl) {
        Command put = new Command.PutRecord(
                Origin.unnumbered(session),
                key,
                Bytes.copyOf(new byte[bytes]),
                ttl.toNanos(),
                Command.ANY_VERSION,
                Optional.empty());
        assertThat(bench.apply(put)).isInstanceOf(Event.RecordPut.class);
    }

    private Event.Reply lease(long session, String name, long key, Duration length) {
        return bench.acquire(session, name, key, 1, 1, length, Waiting.QUEUE);
    }

    @Test
    void S12_theTimeToLiveOfADeletedRecordDoesNotEndItsSuccessor() {
        bench.connect(1);
        put(1, "release", 1, ofSeconds(5));
        bench.apply(new Command.DeleteRecord(Origin.unnumbered(1), "release", Command.ANY_VERSION, Optional.empty()));
        put(1, "release", 1, Duration.ZERO);
        bench.advance(ofSeconds(6));

        assertThat(bench.tick()).isEqualTo(new Event.Ticked(0));
        assertThat(bench.machine().record("release")).isPresent();
    }

    @Test
    void S1_aHandOffKeepsTheLockForItsWholeTime_howeverOldTheEngineIs() {
        bench.advance(ofSeconds(100));
        bench.connect(1);
        bench.connect(2);
        bench.acquire(1, "a", 1);
        bench.apply(new Command.HandOff(
                Origin.unnumbered(1), key(1), key(9), ofSeconds(10).toNanos()));
        bench.advance(ofSeconds(9));

        assertThat(bench.tryAcquire(2, "a", 2)).isInstanceOf(Event.NotGranted.class);
    }

    @Test
    void S4_halfOfASecretOpensNoSession() {
        bench.apply(new Command.OpenSession(1, SessionKind.TIMED, ofSeconds(10).toNanos(), new OwnerKey(1, 2), ""));
        for (OwnerKey wrong : List.of(new OwnerKey(1, 3), new OwnerKey(3, 2))) {
            assertThat(bench.apply(new Command.AttachSession(1, wrong, 2)))
                    .isEqualTo(new Event.Rejected(1, Rejection.WRONG_SECRET));
        }
    }

    /** The heap of deadlines has another order after a snapshot. If that decided, nodes would give other tokens. */
    @Test
    void S12_whatExpiresAtOnceEndsInTheSameOrderOnEveryNode() {
        bench.connect(100);
        bench.connect(101);
        for (int i : List.of(3, 6, 1, 5, 2, 4)) {
            lease(100, "leased-" + i, i, ofSeconds(5));
            bench.open(i, ofSeconds(5));
            bench.acquire(i, "owned-" + i, 10 + i);
            bench.acquire(101, "leased-" + i, 20 + i);
            bench.acquire(101, "owned-" + i, 30 + i);
        }
        bench.advance(ofSeconds(5));
        bench.tick();

        // Sessions end first, by their ids, and then leases, by their tokens.
        assertThat(bench.grantedKeys())
                .isEqualTo(List.of(31, 32, 33, 34, 35, 36, 23, 26, 21, 25, 22, 24).stream()
                        .map(EngineTestBench::key)
                        .toList());
    }

    @Test
    void S12_equalStatesHaveEqualSnapshots_inWhateverOrderTheirSessionsBegan() {
        EngineTestBench other = new EngineTestBench();
        List.of(1, 2, 3).forEach(bench::connect);
        List.of(3, 1, 2).forEach(other::connect);

        assertThat(bench.machine().snapshot()).isEqualTo(other.machine().snapshot());
    }

    @Test
    void S12_aStateAtTheLimitsOfTheCommandsCanBeRestored() {
        Duration longest = Duration.ofNanos(EngineLimits.MAX_LEASE_NANOS);
        assertThat(bench.open(1, Duration.ofNanos(EngineLimits.MAX_SESSION_TTL_NANOS)))
                .isInstanceOf(Event.SessionOpened.class);
        bench.connect(2);
        put(2, "largest", EngineLimits.MAX_VALUE_BYTES, longest);
        assertThat(lease(2, "longest", 1, longest)).isInstanceOf(Event.Granted.class);
        assertThat(bench.apply(new Command.Acquire(
                        new Origin(1, 1, EngineLimits.MAX_UNACKNOWLEDGED, 0),
                        "longest",
                        key(2),
                        1,
                        1,
                        0,
                        Waiting.NEVER)))
                .isInstanceOf(Event.NotGranted.class);
        bench.apply(new Command.LimitMemory(0, 0));
        byte[] before = bench.machine().snapshot();

        bench.restart();

        assertThat(bench.machine().snapshot()).isEqualTo(before);
    }

    @Test
    void S12_aChangedSnapshotIsRefusedWithoutLoadingIt() {
        byte[] snapshot = bench.machine().snapshot();
        LockMachine.checkSnapshot(ByteBuffer.wrap(snapshot));
        snapshot[snapshot.length / 2] ^= 1;

        assertThatThrownBy(() -> LockMachine.checkSnapshot(ByteBuffer.wrap(snapshot)))
                .isInstanceOf(CorruptDataException.class);
    }

    @Test
    void S7_aRestoreKnowsHowLongAFormerHolderMayStillWork() {
        bench.open(1, ofSeconds(40));
        assertThat(bench.machine().maxLeaseNanos()).isEqualTo(ofSeconds(40).toNanos());
        lease(1, "a", 1, ofSeconds(50));
        assertThat(bench.machine().maxLeaseNanos()).isEqualTo(ofSeconds(50).toNanos());
    }

    @Test
    void K5_aRestoredRecordKeepsTheRestOfItsTime() {
        bench.advance(ofSeconds(100));
        bench.connect(1);
        put(1, "release", 1, ofSeconds(10));

        LockMachine restored = LockMachine.withRecordsOf(bench.machine(), 0, 7);

        assertThat(restored.record("release").orElseThrow().leftNanos())
                .isEqualTo(ofSeconds(10).toNanos());
    }

    @Test
    void aRevocationOfOneTokenEndsThatGrantAndNoOther() {
        bench.connect(1);
        bench.read(1, "a", 1);
        long middle = token(bench.read(1, "a", 2));
        bench.read(1, "a", 3);

        assertThat(bench.apply(new Command.Revoke("a", Optional.empty(), middle, middle, Urgency.NOW)))
                .isEqualTo(new Event.Revoked("a", 1));
        assertThat(bench.machine().isHeld(1, key(2))).isFalse();
    }

    @Test
    void S7_aLossAndTheLengthOfARenewalReachTheHolder() {
        for (Event event : List.of(
                new Event.Granted(1, key(2), "a", 3, 4, 5),
                new Event.Lost(1, key(2), "a", 3, LossReason.REVOKED),
                new Event.Renewed(1, key(2), 3, 4),
                new Event.Dismissed(1, key(2), "no role"),
                Event.Rejected.notAllowed(1, "no role"),
                new Event.Rejected(1, Rejection.UNKNOWN_SESSION),
                new Event.SessionEnded(1, EndReason.EXPIRED))) {
            ByteWriter out = new ByteWriter();
            EventCodec.write(event, out);
            ByteReader in = new ByteReader(out.asBuffer());
            int type = in.readByte();

            assertThat(EventCodec.isKnown(type)).isTrue();
            assertThat(EventCodec.read(type, 1, in)).isEqualTo(event);
            assertThat(in.remaining()).isZero();
        }
    }
}
