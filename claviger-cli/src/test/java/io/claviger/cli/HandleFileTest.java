package io.claviger.cli;

import static io.claviger.cli.HandleCommands.LOCK;
import static io.claviger.cli.HandleCommands.SILENT;
import static io.claviger.cli.HandleCommands.assertFails;
import static io.claviger.cli.HandleCommands.token;
import static io.claviger.fixtures.Await.await;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program.Result;
import io.claviger.fixtures.server.TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the commands do with the file of a handle. */
class HandleFileTest {
    private final TestServer server = TestServer.builder().manualClock().start();
    private HandleCommands first;
    private HandleCommands second;

    @BeforeEach
    void nameFiles(@TempDir Path folder) {
        first = new HandleCommands(server.url(), folder.resolve("first.lock"));
        second = first.other("second.lock");
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void D2_theHandleIsOnePrivateLine_andNeverChanges() throws Exception {
        Files.setPosixFilePermissions(Files.createFile(second.file()), PosixFilePermissions.fromString("rw-rw-rw-"));
        for (HandleCommands commands : List.of(first, second)) {
            commands.held();
            String line = Files.readString(commands.file());
            token(commands.renew("1h"));
            commands.release();

            assertThat(Files.readString(commands.file())).isEqualTo(line).matches("[\\w.-]+\n");
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(commands.file())))
                    .isEqualTo("rw-------");
        }
    }

    @Test
    void D2_aCopyWorks_alsoFromWindows() throws Exception {
        long token = first.held();
        String line = Files.readString(first.file()).strip();
        for (byte[] copy : List.of(
                line.getBytes(UTF_8),
                (line + "\r\n").getBytes(UTF_8),
                ("\uFEFF" + line + " \r\n\r\n").getBytes(UTF_8))) {
            Files.write(second.file(), copy);
            assertThat(token(second.renew("1h"))).isEqualTo(token);
        }
        Files.write(second.file(), ("\uFEFF" + line).getBytes(UTF_16LE));
        assertThat(second.release().err()).contains("is not UTF-8. Save it");
        Files.writeString(second.file(), line);
        assertThat(second.release()).isEqualTo(SILENT);
        assertThat(server.lock(LOCK)).isEmpty();
    }

    @Test
    void D2_aDamagedHandleIsNeitherUsedNorShownNorOverwritten() throws Exception {
        first.held();
        String line = Files.readString(first.file()).strip();
        String secret = line.substring(45, 60);
        for (String damaged : List.of(
                line.substring(0, 70),
                line.substring(1),
                line.substring(0, 40) + (line.charAt(40) == 'A' ? 'B' : 'A') + line.substring(41),
                line.substring(0, 70) + "\n" + line.substring(70),
                line + "\n" + line,
                "\0".repeat(9),
                "region: eu\n")) {
            Files.writeString(second.file(), damaged);
            for (Result result : List.of(second.release(), second.acquire())) {
                assertFails(result, 2, "second.lock' has ");
                assertThat(result.err())
                        .containsAnyOf("a damaged handle", "no handle")
                        .doesNotContain(secret);
            }
            assertThat(Files.readString(second.file())).isEqualTo(damaged);
        }
        Result asOption = first.start("release", "--handle", line).result();
        assertFails(asOption, 2, "takes a file");
        assertThat(asOption.err()).doesNotContain(secret);
        token(first.renew("1h"));
    }

    @Test
    void aMissingOrEmptyFileIsNoSuccessfulRelease() throws Exception {
        assertFails(first.start("release").result(), 2, "--handle is missing");
        assertFails(first.release(), 2, "first.lock' does not exist");
        Files.writeString(first.file(), "\n");
        assertFails(first.release(), 2, "first.lock' is empty");
    }

    @Test
    void D2_withoutAWritableFileNoLockIsTaken() throws Exception {
        long lastToken = server.admin().status().lastToken();

        assertFails(first.other("none/first.lock").acquire(), 2, "cannot be written: its directory does not exist");
        assertFails(first.other(".").acquire(), 2, "is not a regular file");

        assertThat(server.admin().status().lastToken()).isEqualTo(lastToken);
    }

    @Test
    void D2_aHandleIsOverwrittenOnlyAfterItsLockHasEnded() throws Exception {
        long token = first.held("--capacity=2", "--label=run 7");
        String line = Files.readString(first.file());

        Result refused = first.acquire("--capacity=2");
        assertFails(refused, 2, "has a handle of 'deploy' that is still held by run 7", "Give each pipeline a file");
        assertThat(refused.err()).doesNotContain("claviger release");
        assertThat(Files.readString(first.file())).isEqualTo(line);
        assertThat(server.lock(LOCK).orElseThrow().holders()).hasSize(1);

        first.release();
        assertThat(first.held()).isGreaterThan(token);
        assertThat(first.release()).isEqualTo(SILENT);
    }

    @Test
    void twoCommandsCannotWaitWithOneFile() throws Exception {
        first.held();
        InProcessCli waiter = second.startAcquire();
        await("it is queued").until(() -> server.waiters(LOCK) == 1);

        assertFails(second.acquire(), 2, "is in use by another claviger acquire");

        first.release();
        assertThat(token(waiter.result())).isEqualTo(token(second.renew("1h")));
    }

    @Test
    void aLockWhoseFileHasVanishedIsGivenBack_withoutItsMinimumHoldTime() throws Exception {
        first.held();
        InProcessCli waiter = second.startAcquire("--at-least=1h");
        await("it is queued").until(() -> server.waiters(LOCK) == 1);
        Files.delete(second.file());

        first.release();

        assertFails(waiter.result(), 2, "was removed or replaced during the wait");
        assertThat(server.lock(LOCK)).isEmpty();
    }

    @Test
    void anotherAddressThatDoesNotKnowTheHandleIsNamed() throws Exception {
        first.held();
        try (TestServer other = TestServer.start()) {
            HandleCommands elsewhere = first.with("CLAVIGER_URL", other.url());
            String message = "the handle is from 127.0.0.1:" + server.text().getPort();

            assertFails(elsewhere.release(), 0, "WARNING", "may still be held", message);
            assertFails(elsewhere.renew("1h"), 122, message);
            assertFails(elsewhere.acquire(), 2, "may still be held", message);
        }
        HandleCommands byName =
                first.with("CLAVIGER_URL", "localhost:" + server.text().getPort());
        token(byName.renew("1h"));
        assertThat(byName.release()).isEqualTo(SILENT);
    }
}
