package io.claviger.cli.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.cli.FakeLocks;
import io.claviger.cli.command.ConnectionOptions;
import io.claviger.cli.command.ConnectionSettings;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests the message about locks that were not granted. */
class NotGrantedMessageTest {
    private static final ConnectionSettings.ClientFactory NO_SERVER = connection -> {
        throw new AssertionError("nobody opens a client");
    };

    private static String line(LockClient client, Optional<Duration> wait, String... names) {
        LockingOptions locking = new LockingOptions();
        locking.waiting.limit = wait;
        locking.waiting.noWait = wait.isEmpty();
        ConnectionSettings connection = ConnectionSettings.of(new ConnectionOptions(), "claviger run");
        return NotGrantedMessage.line(LockSelection.of(List.of(names), locking), connection, NO_SERVER, client);
    }

    @Test
    void holdersThatCannotBeToldAreLeftOut() {
        try (LockClient client = LockClient.over(new FakeLocks())) {
            assertThat(line(client, Optional.empty(), "n")).isEqualTo("n is taken");
            assertThat(line(client, Optional.of(Duration.ofSeconds(5)), "n")).isEqualTo("n is still taken after 5s");
            assertThat(line(client, Optional.empty(), "n", "m")).isEqualTo("one of 'n', 'm' is taken");
        }
    }

    @Test
    void theOldestOfManyHoldersIsNamed() throws Exception {
        try (LockClient client = LockClient.connect("local:" + UUID.randomUUID());
                Lease one = client.readWriteLock("n").readLock().acquire();
                Lease two = client.readWriteLock("n").readLock().acquire()) {
            assertThat(one.isValid() && two.isValid()).isTrue();
            assertThat(line(client, Optional.empty(), "free", "n"))
                    .startsWith("n is taken: ")
                    .endsWith(" and 1 more");
        }
    }
}
