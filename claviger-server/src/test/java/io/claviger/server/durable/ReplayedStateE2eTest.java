package io.claviger.server.durable;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.fixtures.Program;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a copy of the state gives way when the heap runs short, in a JVM that ends at a lack of memory as a server does. */
@Tag("full")
class ReplayedStateE2eTest {
    private static final int VALUE_BYTES = 100_000;

    @TempDir
    private Path folder;

    @ParameterizedTest
    @CsvSource({"100, copied", "500, the heap has no room"})
    void aCopyThatDoesNotFitIsGivenUp(int records, String outcome) throws Exception {
        assertThat(copyTwice(records, "-Xmx32m")).contains(outcome);
    }

    /** With so small a young generation, several collections leave the heap full before one frees the first copy. */
    @Test
    void L22_theGarbageOfAnEarlierCopyCountsAsFree() throws Exception {
        assertThat(copyTwice(350, "-Xmx64m", "-Xmn512k", "-XX:+UseSerialGC")).contains("copied");
    }

    private String copyTwice(int records, String... heapOptions) throws Exception {
        Path snapshot = folder.resolve("snapshot");
        try (OutputStream out = Files.newOutputStream(snapshot)) {
            ReplayedState.writeSnapshot(machineWith(records), out);
        }
        Program.Result copier = Program.java(Copier.class, snapshot.toString())
                .jvmOptions(heapOptions)
                .jvmOptions("-XX:+ExitOnOutOfMemoryError")
                .mergeErr()
                .run();
        assertThat(copier.status()).as(copier.out()).isZero();
        return copier.out();
    }

    private static LockMachine machineWith(int records) {
        LockMachine machine = new LockMachine(1, 42);
        machine.apply(2, 0, new Command.OpenSession(1, SessionKind.CONNECTION, 0, new OwnerKey(1, 1), ""));
        Bytes value = Bytes.copyOf(new byte[VALUE_BYTES]);
        for (int i = 0; i < records; i++) {
            machine.apply(
                    3 + i,
                    0,
                    new Command.PutRecord(
                            Origin.unnumbered(1), "k" + i, value, 0, Command.ANY_VERSION, Optional.empty()));
        }
        return machine;
    }

    /** Copies the snapshot in a file twice, and prints the outcome. */
    static final class Copier {
        private Copier() {}

        public static void main(String[] arguments) throws IOException {
            try (FileChannel file = FileChannel.open(Path.of(arguments[0]))) {
                copy(file);
                copy(file);
                System.out.println("copied");
            } catch (IllegalStateException givenUp) {
                System.out.println(givenUp.getMessage());
            }
        }

        private static void copy(FileChannel file) throws IOException {
            ReplayedState copy = ReplayedState.withHeapGuard();
            copy.restore(1, file.map(FileChannel.MapMode.READ_ONLY, 0, file.size()));
            copy.writeTo(OutputStream.nullOutputStream());
        }
    }
}
