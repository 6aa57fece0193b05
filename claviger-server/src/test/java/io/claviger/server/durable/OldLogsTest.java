package io.claviger.server.durable;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Command.Renewing;
import io.claviger.engine.Command.Urgency;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.CommandCodec;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the logs of all releases lead to the same states as when they were written (S12). A file in {@code logs}
 * has the SHA-256 of the state in its first line, followed by the entries. {@link #main} writes the file for a new
 * release.
 */
class OldLogsTest {
    private static final long SECOND = 1_000_000_000L;
    private static final int ENTRIES = 120;
    private static final HexFormat HEX = HexFormat.of();

    static Stream<Path> logs() throws Exception {
        Path folder = Path.of(
                Objects.requireNonNull(OldLogsTest.class.getResource("/logs")).toURI());
        try (Stream<Path> files = Files.list(folder)) {
            return files.sorted().toList().stream();
        }
    }

    @ParameterizedTest
    @MethodSource("logs")
    void S12_anOldLogKeepsItsMeaning(Path file) throws Exception {
        List<String> lines = Files.readAllLines(file);
        assertThat(lines).hasSizeGreaterThan(ENTRIES);
        List<byte[]> entries =
                lines.subList(1, lines.size()).stream().map(HEX::parseHex).toList();
        assertThat(hash(entries)).isEqualTo(lines.get(0));
    }

    private static String hash(List<byte[]> entries) throws Exception {
        ReplayedState state = new ReplayedState();
        for (int i = 0; i < entries.size(); i++) {
            state.apply(i + 1, entries.get(i));
        }
        LockMachine machine = Objects.requireNonNull(state.machine());
        machine.checkInvariants();
        return HEX.formatHex(MessageDigest.getInstance("SHA-256").digest(machine.snapshot()));
    }

    /** Writes a log of this version: {@code OldLogsTest FILE}. */
    public static void main(String[] args) throws Exception {
        List<byte[]> entries = new ArrayList<>(MemoryLog.beginning(new LockMachine(1_000, 1)));
        Random random = new Random(1);
        for (int i = 0; i < ENTRIES; i++) {
            List<byte[]> commands = new ArrayList<>();
            for (int j = random.nextInt(4); j >= 0; j--) {
                commands.add(CommandCodec.encode(command(random, Origin::unnumbered)));
            }
            entries.add(LogEntryCodec.stamped(LogEntryCodec.of(commands), i * SECOND / 4));
        }
        List<String> lines = new ArrayList<>(List.of(hash(entries)));
        entries.forEach(entry -> lines.add(HEX.formatHex(entry)));
        Files.write(Path.of(args[0]), lines);
    }

    /**
     * Returns a random command. There are few sessions, names and keys, so that many commands concern the same lock.
     */
    static Command command(Random random, LongFunction<Origin> origins) {
        long session = 1L + random.nextInt(4);
        Origin origin = origins.apply(session);
        OwnerKey key = new OwnerKey(7, random.nextInt(12));
        OwnerKey ticket = new OwnerKey(8, random.nextInt(3));
        String name = "name" + random.nextInt(3);
        String record = "record" + random.nextInt(3);
        return switch (random.nextInt(21)) {
            case 0, 1, 2 -> open(session, random);
            case 3 -> new Command.AttachSession(session, new OwnerKey(session, 0), 1);
            case 4 -> new Command.RenewSession(origin);
            case 5 -> random.nextInt(4) == 0 ? new Command.EndSession(origin) : new Command.Tick();
            case 6 -> new Command.DetachSession(session, 2 * SECOND);
            case 7 -> new Command.Withdraw(origin, key);
            case 8, 9 -> new Command.Release(origin, key);
            case 10 -> new Command.Renew(origin, key, random.nextInt(2) * 3L * SECOND);
            case 11 -> new Command.HandOff(origin, key, ticket, 2 * SECOND);
            case 12 -> new Command.Adopt(origin, ticket, key, 0, Renewing.BY_SESSION, "job");
            case 13 ->
                new Command.Revoke(name, Optional.empty(), random.nextBoolean() ? Urgency.NOW : Urgency.WHEN_SAFE);
            case 14 ->
                new Command.PutRecord(
                        origin,
                        record,
                        Bytes.copyOf(new byte[] {(byte) random.nextInt()}),
                        random.nextInt(2) * 4L * SECOND,
                        Command.ANY_VERSION,
                        Optional.empty());
            case 15 -> new Command.DeleteRecord(origin, record, Command.ANY_VERSION, Optional.empty());
            case 16 -> new Command.LimitMemory(1L << 20, 1L << 40);
            case 17 -> new Command.RaiseCounters(1_000L + random.nextInt(100_000));
            default ->
                new Command.Acquire(
                        origin,
                        name,
                        key,
                        1,
                        2,
                        random.nextInt(2) * 3L * SECOND,
                        Waiting.QUEUE,
                        random.nextBoolean() ? Renewing.BY_SESSION : Renewing.BY_KEY,
                        random.nextInt(3) == 0 ? "actor" : "",
                        random.nextInt(4) == 0 ? 5 * SECOND : 0);
        };
    }

    private static Command open(long session, Random random) {
        SessionKind kind = List.of(SessionKind.CONNECTION, SessionKind.KEPT, SessionKind.TIMED)
                .get(random.nextInt(3));
        long ttl = kind == SessionKind.TIMED ? 10 * SECOND : 0;
        return new Command.OpenSession(session, kind, ttl, new OwnerKey(session, 0), "client " + session);
    }
}
