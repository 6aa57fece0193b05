package io.claviger.server.log;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.claviger.fixtures.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the log on a real disk, with its own threads and with other processes. */
@SuppressWarnings("MemberName")
class WriteAheadLogE2eTest {
    @TempDir
    private Path parent = Path.of("");

    /** A state that several threads may use. */
    private static final class Entries extends EntryList implements ReplicatedLog.Replica {
        @Override
        public byte[] stamp(byte[] entry) {
            return entry;
        }

        @Override
        public void diskFull(boolean full) {}

        @Override
        public void failed(Throwable cause) {
            throw new AssertionError(cause);
        }
    }

    /** Runs another server, which writes one entry and then waits until it is killed. */
    public static void main(String[] directory) throws IOException {
        WriteAheadLog log = WriteAheadLog.open(Path.of(directory[0]));
        log.start(new Entries());
        log.append("written by another process".getBytes(US_ASCII))
                .toCompletableFuture()
                .join();
        System.out.println("ready");
        System.in.read();
    }

    @Test
    void S12_aSecondServerIsRefused_andAKilledOneIsReplaced() throws Exception {
        Path directory = parent.resolve("data");
        try (Program other = Program.java(WriteAheadLogE2eTest.class, directory.toString())
                .keepInputOpen()
                .inheritErr()
                .start()) {
            assertThat(other.firstLine()).isEqualTo("ready");
            assertThatIOException()
                    .isThrownBy(() -> WriteAheadLog.open(directory))
                    .withMessage("the data directory " + directory + " is in use by another server (process "
                            + other.pid() + "). Stop that server, or choose another directory.");
            other.kill();
        }
        try (WriteAheadLog log = WriteAheadLog.open(directory)) {
            Entries entries = new Entries();
            log.start(entries);
            assertThat(entries.entries).containsExactly("written by another process");
        }
    }

    @Test
    void aSecondLogInTheSameProcessIsRefused() throws IOException {
        try (WriteAheadLog first = WriteAheadLog.open(parent)) {
            assertThat(first.acceptsEntries()).isFalse();
            assertThatIOException()
                    .isThrownBy(() -> WriteAheadLog.open(parent))
                    .withMessageContaining("process " + ProcessHandle.current().pid());
        }
        WriteAheadLog.open(parent).close();
    }

    @Test
    void S12_entriesOfManyThreadsSurviveARestart() throws Exception {
        Entries before = new Entries();
        try (WriteAheadLog log = WriteAheadLog.open(parent)) {
            log.start(before);
            List<Thread> threads = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                byte[] entry = ("thread " + i + " ").repeat(5_000).getBytes(US_ASCII);
                threads.add(new Thread(() -> {
                    for (int j = 0; j < 40; j++) {
                        log.append(entry).toCompletableFuture().join();
                    }
                }));
            }
            threads.forEach(Thread::start);
            for (Thread thread : threads) {
                thread.join();
            }
            assertThat(log.closedBytes()).isPositive();
            EntryList copy = new EntryList();
            long index = log.replayClosed(0, copy);
            log.storeSnapshot(index, copy::writeTo);
        }
        Entries after = new Entries();
        try (WriteAheadLog log = WriteAheadLog.open(parent)) {
            log.start(after);
        }
        assertThat(after.entries.equals(before.entries)).isTrue();
        assertThat(after.entries).hasSize(320);
    }

    @Test
    void onlyTheUserOfTheServerCanReadTheLog() throws IOException {
        Path directory = parent.resolve("new/data");
        try (WriteAheadLog log = WriteAheadLog.open(directory)) {
            log.start(new Entries());
            log.append(new byte[10]).toCompletableFuture().join();
            log.storeSnapshot(1, out -> out.write(1));
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.toList()) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                        .as(file.toString())
                        .isEqualTo(Files.isDirectory(file) ? "rwx------" : "rw-------");
            }
        }
    }
}
