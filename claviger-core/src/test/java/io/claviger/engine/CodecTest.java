package io.claviger.engine;

import static io.claviger.engine.EngineTestBench.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.engine.Command.Renewing;
import io.claviger.engine.Command.Urgency;
import io.claviger.engine.Command.Waiting;
import io.claviger.fixtures.Seed;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the conversion of commands to bytes and back. */
class CodecTest {
    private static final Origin ORIGIN = new Origin(Long.MIN_VALUE, 7, 8, -1);

    static final List<Command> ONE_OF_EACH = List.of(
            new Command.OpenSession(-5, SessionKind.TIMED, Long.MAX_VALUE, key(1), "Zoë \uD83D\uDE00"),
            new Command.OpenSession(5, SessionKind.CONNECTION, 0, key(1), ""),
            new Command.AttachSession(1, key(2), 3),
            new Command.RenewSession(ORIGIN),
            new Command.EndSession(ORIGIN),
            new Command.Acquire(ORIGIN, "a/b", key(3), 1, Integer.MAX_VALUE, 1L << 60, Waiting.QUEUE),
            new Command.Acquire(ORIGIN, "", key(3), Integer.MIN_VALUE, -1, -1, Waiting.NEVER),
            new Command.Withdraw(ORIGIN, key(4)),
            new Command.Release(ORIGIN, key(5)),
            new Command.Renew(ORIGIN, key(6), 17),
            new Command.Revoke("a", Optional.of(key(7)), Urgency.NOW),
            new Command.Revoke("a", Optional.empty(), Urgency.WHEN_SAFE),
            new Command.Acquire(ORIGIN, "a", key(3), 1, 1, 5, Waiting.QUEUE, Renewing.BY_KEY, "job \uD83D\uDE00", 7),
            new Command.HandOff(ORIGIN, key(8), key(9), 60),
            new Command.Adopt(ORIGIN, key(9), key(10), 0, Renewing.BY_SESSION, ""),
            new Command.Adopt(ORIGIN, key(9), key(10), Long.MAX_VALUE, Renewing.BY_KEY, "job"),
            new Command.PutRecord(
                    ORIGIN,
                    "a/b",
                    bytes(0, 255),
                    17,
                    Command.ABSENT,
                    Optional.of(new RecordWriteGuard("lock", 1L << 52))),
            new Command.PutRecord(ORIGIN, "", Bytes.EMPTY, -1, Command.ANY_VERSION, Optional.empty()),
            new Command.DeleteRecord(ORIGIN, "Zo\u00eb", 9, Optional.of(new RecordWriteGuard("", -1))),
            new Command.DeleteRecord(ORIGIN, "a", Command.ANY_VERSION, Optional.empty()),
            new Command.DetachSession(-7, 8),
            new Command.LimitMemory(1L << 40, -3),
            new Command.RaiseCounters(1L << 51),
            new Command.Tick());

    private static Bytes bytes(int... values) {
        byte[] array = new byte[values.length];
        for (int i = 0; i < values.length; i++) {
            array[i] = (byte) values[i];
        }
        return Bytes.copyOf(array);
    }

    @Test
    void everyCommandComesBack() {
        for (Command command : ONE_OF_EACH) {
            assertThat(CommandCodec.decode(CommandCodec.encode(command))).isEqualTo(command);
        }
    }

    @Test
    void anEventThatIsNotForClientsHasNoEncoding() {
        for (Event event : List.of(
                new Event.SessionOpened(1),
                new Event.SessionAttached(1, 2),
                new Event.SessionDetached(1),
                new Event.Ticked(0),
                new Event.MemoryLimited(1, 2))) {
            assertThatThrownBy(() -> EventCodec.write(event, new ByteWriter()))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void aTypeOfALaterVersionIsRefused() {
        assertThatThrownBy(() -> CommandCodec.decode(new byte[] {0, 0, 0, 0, 99}))
                .isInstanceOf(CorruptDataException.class)
                .hasMessage("unknown command type 99");
    }

    @Test
    void everyCutIsNoticed() {
        for (Command command : ONE_OF_EACH) {
            byte[] bytes = CommandCodec.encode(command);
            for (int length = 0; length < bytes.length; length++) {
                byte[] cut = Arrays.copyOf(bytes, length);
                assertThatThrownBy(() -> CommandCodec.decode(cut)).isInstanceOf(CorruptDataException.class);
            }
            assertThatThrownBy(() -> CommandCodec.decode(Arrays.copyOf(bytes, bytes.length + 1)))
                    .isInstanceOf(CorruptDataException.class);
        }
    }

    /** Any bytes result in a command or in a {@link CorruptDataException}, quickly and with little memory. */
    @Test
    @ExtendWith(Seed.class)
    void anyBytesAtAllAreReadOrRefused() {
        Random random = new Random(Seed.VALUE);
        int read = 0;
        for (int i = 0; i < 200_000; i++) {
            byte[] bytes = mutated(random);
            try {
                Command command = CommandCodec.decode(bytes);
                read++;
                assertThat(CommandCodec.decode(CommandCodec.encode(command))).isEqualTo(command);
            } catch (CorruptDataException refused) {
                assertThat(refused).hasMessageNotContaining("null");
            } catch (RuntimeException | AssertionError unexpected) {
                throw new AssertionError(Arrays.toString(bytes), unexpected);
            }
        }
        assertThat(read).as("mutations that are still commands").isPositive();
    }

    @Test
    void textsThatNoWireCanCarryAreRefusedBeforeTheyAreChanged() {
        Command half = new Command.Revoke("half \uD83D", Optional.empty(), Urgency.NOW);
        assertThatThrownBy(() -> CommandCodec.encode(half)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void numbersHaveOneForm() {
        assertThatThrownBy(() -> new ByteReader(new byte[] {(byte) 0x80, 0}).readNumber())
                .isInstanceOf(CorruptDataException.class);
        byte[] tenth = {-1, -1, -1, -1, -1, -1, -1, -1, -1, 2};
        assertThatThrownBy(() -> new ByteReader(tenth).readNumber()).isInstanceOf(CorruptDataException.class);
        tenth[9] = (byte) 0x81;
        assertThatThrownBy(() -> new ByteReader(tenth).readNumber()).isInstanceOf(CorruptDataException.class);
    }

    @Test
    void numbersOfAnySizeComeBack() {
        ByteWriter out = new ByteWriter();
        for (int shift = 0; shift < 64; shift++) {
            out.writeNumber(1L << shift);
            out.writeNumber(-(1L << shift));
        }
        ByteReader in = new ByteReader(out.toByteArray());
        for (int shift = 0; shift < 64; shift++) {
            assertThat(in.readNumber()).isEqualTo(1L << shift);
            assertThat(in.readNumber()).isEqualTo(-(1L << shift));
        }
        assertThat(in.remaining()).isZero();
    }

    /** The position of each constant is part of the format, so new constants must be added at the end. */
    @Test
    void theOrderOfConstantsIsPinned() {
        assertThat(SessionKind.values()).startsWith(SessionKind.CONNECTION, SessionKind.TIMED);
        assertThat(Waiting.values()).startsWith(Waiting.QUEUE, Waiting.NEVER);
        assertThat(Urgency.values()).startsWith(Urgency.WHEN_SAFE, Urgency.NOW);
        assertThat(Rejection.values())
                .startsWith(
                        Rejection.INVALID_NAME,
                        Rejection.INVALID_CAPACITY,
                        Rejection.INVALID_PERMITS,
                        Rejection.INVALID_LEASE,
                        Rejection.INVALID_TIME_TO_LIVE,
                        Rejection.INVALID_LABEL,
                        Rejection.CAPACITY_MISMATCH,
                        Rejection.KEY_MISMATCH,
                        Rejection.KEY_WITHDRAWN,
                        Rejection.UNKNOWN_SESSION,
                        Rejection.SESSION_EXISTS,
                        Rejection.STALE_ATTACHMENT,
                        Rejection.WRONG_SECRET,
                        Rejection.SEQUENCE_FORGOTTEN,
                        Rejection.SEQUENCE_TOO_FAR_AHEAD,
                        Rejection.TOO_MANY_WAITERS,
                        Rejection.TOO_MANY_SESSIONS,
                        Rejection.TOO_MANY_CLAIMS,
                        Rejection.INVALID_SEQUENCE,
                        Rejection.INVALID_ACTOR,
                        Rejection.INVALID_RECORD_KEY,
                        Rejection.VALUE_TOO_LONG,
                        Rejection.TOO_MANY_RECORDS,
                        Rejection.NOT_HOLDING);
        assertThat(Renewing.values()).startsWith(Renewing.BY_SESSION, Renewing.BY_KEY);
    }

    @Test
    void keptRepliesComeBack() {
        List<Event.Reply> replies = List.of(
                new Event.HandedOff(9, key(1)),
                new Event.Deadlock(9, key(2), List.of(new Event.Wait("A", "x"))),
                new Event.Deadlock(9, key(2), List.of(new Event.Wait("", "y"), new Event.Wait("Zo\u00eb", "x"))),
                new Event.RecordPut(9, 4),
                new Event.RecordDeleted(9, 0),
                new Event.VersionMismatch(9, 1L << 52),
                new Event.NotHeld(9, key(3)));
        ByteWriter out = new ByteWriter();
        SnapshotNameDictionary written = new SnapshotNameDictionary();
        replies.forEach(reply -> EventCodec.write(reply, written, out));
        ByteReader in = new ByteReader(out.toByteArray());
        SnapshotNameDictionary read = new SnapshotNameDictionary();
        for (Event.Reply reply : replies) {
            assertThat(EventCodec.read(in.readByte(), 9, read, in)).isEqualTo(reply);
        }
        assertThat(in.remaining()).isZero();
    }

    @Test
    void onlyEventsForClientsHaveAForm() {
        ByteWriter out = new ByteWriter();
        assertThatThrownBy(() -> EventCodec.write(new Event.Ticked(1), out))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> EventCodec.read(77, 1, new ByteReader(new byte[0])))
                .isInstanceOf(CorruptDataException.class);
    }

    private static byte[] mutated(Random random) {
        byte[] bytes = CommandCodec.encode(ONE_OF_EACH.get(random.nextInt(ONE_OF_EACH.size())));
        for (int i = random.nextInt(4); i >= 0; i--) {
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
        }
        return random.nextInt(4) == 0 ? Arrays.copyOf(bytes, random.nextInt(bytes.length + 9)) : bytes;
    }
}
