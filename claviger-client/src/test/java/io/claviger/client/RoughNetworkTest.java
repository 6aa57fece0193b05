package io.claviger.client;

import static io.claviger.client.ClientConfigs.localhost;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.fixtures.Seed;
import io.claviger.fixtures.server.TestServer;
import io.claviger.testkit.FaultPlan;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.HistoryChecker;
import io.claviger.testkit.HistoryChecker.Grant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs many threads over connections that are cut at any byte, refused or silent. Then checks the history of their grants. */
@SuppressWarnings("MemberName")
@Tag("full") // plays its faults in real time
@ExtendWith(Seed.class)
class RoughNetworkTest {
    private static final int CLIENTS = 3;
    private static final int THREADS_PER_CLIENT = 3;
    private static final int NAMES = 3;
    private static final int FAULTS = 40;
    private static final Duration LONGEST_FAULT = Duration.ofMillis(150);
    private static final int ENOUGH_GRANTS = 50;
    private static final Duration TTL = Duration.ofSeconds(2);
    private static final Duration LIMIT = Duration.ofMillis(500);
    private static final long PATIENCE_SECONDS = 60;
    private static final long RETURN_SECONDS = 20;

    @Test
    void S1_S3_S8_S9_nothingIsGrantedTwiceOrLeftBehind() throws Exception {
        HistoryChecker history = new HistoryChecker();
        try (TestServer server = TestServer.start()) {
            try (FaultProxy proxy = FaultProxy.to(server.text())) {
                run(proxy, Seed.VALUE, history);
            }
            TcpContractBackend.assertNoLocksRemain(server, RemoteConfig.builder());
        }
        assertThat(history.size()).as("grants").isGreaterThan(ENOUGH_GRANTS);
        history.check();
    }

    private static void run(FaultProxy proxy, long seed, HistoryChecker history) throws Exception {
        List<RemoteBackend> backends = new ArrayList<>();
        List<FutureTask<Integer>> workers = new ArrayList<>();
        AtomicBoolean faultsAreOver = new AtomicBoolean();
        BooleanSupplier done = () -> faultsAreOver.get() && history.size() > ENOUGH_GRANTS;
        for (int i = 0; i < CLIENTS; i++) {
            RemoteBackend backend = RemoteConfig.builder()
                    .servers(List.of(localhost(proxy.address())))
                    .sessionTtl(TTL)
                    .eagerSend(i % 2 == 1)
                    .build()
                    .connectBackend();
            backends.add(backend);
            LockClient client = LockClient.over(backend);
            for (int thread = 0; thread < THREADS_PER_CLIENT; thread++) {
                SplittableRandom random = new SplittableRandom(seed + workers.size());
                workers.add(new FutureTask<>(() -> work(client, random, history, done)));
            }
        }
        var faults = proxy.play(FaultPlan.rough(seed, FAULTS, LONGEST_FAULT))
                .whenComplete((played, failure) -> faultsAreOver.set(true));
        workers.forEach(RoughNetworkTest::start);
        for (FutureTask<Integer> worker : workers) {
            assertThat(worker.get(PATIENCE_SECONDS, TimeUnit.SECONDS)).isPositive();
        }
        faults.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        for (int name = 0; name < NAMES; name++) {
            Optional<Lease> last =
                    LockClient.over(backends.get(0)).lock("n" + name).acquire(Duration.ofSeconds(RETURN_SECONDS));
            assertThat(last).as("it can be had again").isPresent();
            last.orElseThrow().close();
        }
        for (RemoteBackend backend : backends) {
            assertThat(backend.claims().keys())
                    .as("leases that a client still knows")
                    .isEmpty();
            backend.close();
        }
    }

    private static void start(Runnable worker) {
        Thread thread = new Thread(worker, "rough");
        thread.setDaemon(true);
        thread.start();
    }

    private static int work(LockClient client, SplittableRandom random, HistoryChecker history, BooleanSupplier done)
            throws Exception {
        int rounds = 0;
        while (rounds == 0 || !done.getAsBoolean()) {
            long asked = System.nanoTime();
            try {
                Optional<Lease> lease = ask(client, "n" + random.nextInt(NAMES), random);
                if (lease.isPresent()) {
                    use(client, lease.get(), asked, random, history);
                }
            } catch (ClavigerException | CompletionException unreachable) {
                // There was no answer. The test checks at its end that nothing is left behind.
                assertThat(unreachable).hasMessageNotContaining("null");
            }
            rounds++;
        }
        return rounds;
    }

    private static Optional<Lease> ask(LockClient client, String name, SplittableRandom random)
            throws InterruptedException {
        return switch (random.nextInt(4)) {
            case 0 -> client.lock(name).tryAcquire();
            case 1 -> client.lock(name).acquire(Duration.ofMillis(random.nextInt(50)));
            case 2 -> cancelled(client.lock(name).acquireAsync());
            default -> client.lock(name).acquire(LIMIT);
        };
    }

    private static Optional<Lease> cancelled(CompletableFuture<Lease> asked) {
        // The grant may have come before the cancellation.
        return asked.cancel(true) ? Optional.empty() : Optional.of(asked.join());
    }

    private static void use(
            LockClient client, Lease lease, long asked, SplittableRandom random, HistoryChecker history) {
        long granted = System.nanoTime();
        // The time is read between two checks. If both succeed, the lease was valid from the grant to that time.
        boolean valid = lease.isValid();
        long ended = System.nanoTime();
        valid &= lease.isValid();
        if (valid) {
            history.add(new Grant(lease.name(), 1, 1, lease.token().value(), asked, granted, granted, ended));
        }
        if (random.nextInt(8) == 0) {
            String text = lease.handOff(Duration.ofSeconds(1));
            client.adopt(text).close();
        } else {
            lease.release();
        }
    }
}
