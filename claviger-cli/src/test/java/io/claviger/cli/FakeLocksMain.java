package io.claviger.cli;

import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.process.Signals;
import io.claviger.internal.text.Durations;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Runs {@code claviger} with {@link FakeLocks}. The system property {@code validity} sets the validity of the locks.
 * They are revoked as soon as the file exists that the property {@code revoke} names. They have expired, without
 * a notice, as soon as the file of the property {@code expire} exists.
 */
final class FakeLocksMain {
    private FakeLocksMain() {}

    /** Runs the command and ends the JVM with its exit status. */
    public static void main(String[] args) {
        Duration validity = Durations.parse(System.getProperty("validity", "1h"));
        FakeLocks locks = new FakeLocks(validity);
        Path expire = Path.of(System.getProperty("expire", "/none"));
        locks.useClock(() -> Files.exists(expire) ? validity.toNanos() : 0);
        Thread revoker = new Thread(() -> revokeOnce(locks, Path.of(System.getProperty("revoke", "/none"))));
        revoker.setDaemon(true);
        revoker.start();
        ConnectionSettings.ClientFactory opener = connection -> LockClient.over(locks);
        System.exit(ClavigerCommand.commandLine(new CliContext(
                        System.getenv(), Path.of("/none"), opener, Signals::handle, System.in, System.out))
                .execute(args));
    }

    private static void revokeOnce(FakeLocks locks, Path file) {
        try {
            while (!Files.exists(file)) {
                Thread.sleep(10);
            }
        } catch (InterruptedException e) {
            return;
        }
        locks.lose(LossReason.REVOKED);
    }
}
