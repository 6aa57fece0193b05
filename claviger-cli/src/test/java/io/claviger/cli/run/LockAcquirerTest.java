package io.claviger.cli.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.MultiLease;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ConnectionOptions;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.options.CommandSpecFactory;
import io.claviger.cli.options.OptionConverters;
import io.claviger.cli.process.Signals;
import io.claviger.client.RemoteAdmin;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Tests locks that are held before a command uses them. */
class LockAcquirerTest {
    private final String uri = "local:" + UUID.randomUUID();
    private final LockClient others = LockClient.connect(uri);
    private final List<Consumer<Signals.Kind>> signals = new ArrayList<>();
    private final List<String> said = new ArrayList<>();

    @AfterEach
    void close() {
        others.close();
    }

    private LockAcquirer holder(String... options) {
        return holder(Map.of(), connection -> LockClient.connect(uri), options);
    }

    private LockAcquirer holder(
            Map<String, String> environment, ConnectionSettings.ClientFactory clients, String... options) {
        CliContext context =
                new CliContext(environment, Path.of("/none"), clients, signals::add, System.in, System.out);
        LockingOptions locking = new LockingOptions();
        CommandLine line = new CommandLine(CommandSpecFactory.ofFields(locking));
        OptionConverters.register(line);
        line.parseArgs(options);
        locking.waiting.atLeast = Optional.of(Duration.ofHours(1));
        ConnectionSettings connection = ConnectionSettings.of(new ConnectionOptions(), "claviger hold");
        return new LockAcquirer(LockSelection.of(List.of("n"), locking), connection, context, said::add);
    }

    private boolean isFree() {
        return others.lock("n").tryAcquire().isPresent();
    }

    @Test
    void S15_aLockThatWasNotUsedIsFreeAtOnce() throws Exception {
        try (LockAcquirer holder = holder()) {
            assertThat(holder.acquire(MultiLease::isValid).isValid()).isTrue();
        }
        assertThat(isFree()).isTrue();
    }

    @Test
    void S15_aLockThatWasUsedStaysTaken() throws Exception {
        try (LockAcquirer holder = holder()) {
            holder.use(holder.acquire(MultiLease::isValid));
        }
        assertThat(isFree()).isFalse();
    }

    @Test
    void aLockThatEndsTooSoonIsAskedForAgain_alsoWithoutWaiting() throws Exception {
        AtomicInteger checks = new AtomicInteger();
        try (LockAcquirer holder = holder("--no-wait=true")) {
            MultiLease leases = holder.acquire(granted -> checks.incrementAndGet() == 2);
            assertThat(leases.isValid()).isTrue();
            assertThat(said).containsExactly("the server did not respond in time. Asking for 'n' again");
        }
    }

    @Test
    void aLockThatOthersHaveTakenMeanwhileIsNotGranted() throws Exception {
        try (LockAcquirer holder = holder("--no-wait=true")) {
            assertThatThrownBy(() -> holder.acquire(granted -> {
                        granted.closeUnused();
                        assertThat(isFree()).isTrue();
                        return false;
                    }))
                    .isInstanceOfSatisfying(
                            EarlyExitException.class,
                            ended -> assertThat(ended.status()).isEqualTo(123));
            assertThat(said).hasSize(2).last().asString().startsWith("n is taken: ");
        }
    }

    @Test
    @Tag("full")
    void aSlowConnectDoesNotCountAsAWaitForTheLock() throws Exception {
        Lease taken = others.lock("n").acquire();
        AtomicLong connected = new AtomicLong();
        AtomicLong explained = new AtomicLong();
        ConnectionSettings.ClientFactory slow = new ConnectionSettings.ClientFactory() {
            @Override
            public LockClient open(ConnectionSettings connection) {
                LockClient client = new CompletableFuture<LockClient>()
                        .completeOnTimeout(LockClient.connect(uri), 1500, TimeUnit.MILLISECONDS)
                        .join();
                connected.set(System.nanoTime());
                return client;
            }

            @Override
            public Optional<RemoteAdmin.Report> inspectLock(ConnectionSettings connection, String name) {
                explained.set(System.nanoTime());
                taken.close();
                return Optional.empty();
            }
        };

        try (LockAcquirer holder = holder(Map.of("CI", "true"), slow)) {
            holder.acquire(MultiLease::isValid);
        }

        assertThat(Duration.ofNanos(explained.get() - connected.get())).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
    }

    @Test
    void S15_aSignalBeforeTheLockIsAskedForAgainFreesIt() throws Exception {
        try (LockAcquirer holder = holder()) {
            assertThatThrownBy(() -> holder.acquire(granted -> {
                        signals.forEach(listener -> listener.accept(Signals.Kind.TERM));
                        return false;
                    }))
                    .isInstanceOfSatisfying(
                            EarlyExitException.class,
                            ended -> assertThat(ended.status()).isEqualTo(143));
        }
        assertThat(isFree()).isTrue();
    }
}
