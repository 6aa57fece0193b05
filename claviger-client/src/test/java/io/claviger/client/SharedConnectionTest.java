package io.claviger.client;

import static io.claviger.client.ClientConfigs.localhost;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.ServerAddress;
import io.claviger.backend.UserCallbacks;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Value;
import io.claviger.spi.SystemTimeSource;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Tests that the calling threads of a client, which share its single connection, cannot harm each other. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(240)
@Tag("full") // makes thousands of calls
class SharedConnectionTest {
    private static final int CLIENTS = 1_000;
    private static final int WAITING = 5_000;
    private static final long PATIENCE_SECONDS = 120;

    private final TestServer server = TestServer.start();
    private ExecutorService threads;

    @BeforeAll
    void start() {
        threads = Executors.newCachedThreadPool();
    }

    @AfterAll
    void stop() {
        threads.shutdownNow();
        server.close();
    }

    @Test
    void aClientWhoseTasksNeverEndDoesNotStopTheOthers() throws Exception {
        AtomicBoolean ended = new AtomicBoolean();
        try (SocketConnector busy = new SocketConnector(null);
                LockClient other = connect()) {
            repeatUntil(ended, busy);
            try (Lease lease = other.lock("beside").acquireAsync().get(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
                assertThat(lease.isValid()).isTrue();
            } finally {
                ended.set(true);
            }
        }
    }

    private static void repeatUntil(AtomicBoolean ended, Connector loop) {
        if (!ended.get()) {
            loop.execute(() -> repeatUntil(ended, loop));
        }
    }

    private LockClient connect() {
        // On a busy machine, a thousand clients need some time. No session expires within a test.
        return LockClient.connect("claviger://" + localhost(server.text()) + "?connect-timeout=2m&session-ttl=10m");
    }

    private <T> CompletableFuture<T> inThread(Callable<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        threads.execute(() -> {
            try {
                result.complete(task.call());
            } catch (Throwable failed) {
                result.completeExceptionally(failed);
            }
        });
        return result;
    }

    @Test
    void aThousandClientsConnectAtOnce() throws Exception {
        CountDownLatch begin = new CountDownLatch(1);
        List<CompletableFuture<Long>> tokens = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            String name = "own-" + i;
            tokens.add(inThread(() -> {
                begin.await();
                try (LockClient client = connect();
                        Lease lease = client.lock(name).acquire()) {
                    return lease.token().value();
                }
            }));
        }
        begin.countDown();
        assertThat(tokens).extracting(CompletableFuture::join).doesNotHaveDuplicates();
    }

    @Test
    void anInterruptedCallerLeavesTheConnectionToTheOthers() throws Exception {
        try (LockClient client = connect();
                LockClient rival = connect();
                Lease held = client.lock("held").acquire();
                Lease taken = rival.lock("taken").acquire()) {
            for (int i = 0; i < 50; i++) {
                CompletableFuture<Thread> waiter = new CompletableFuture<>();
                CompletableFuture<Lease> waiting = inThread(() -> {
                    waiter.complete(Thread.currentThread());
                    return client.lock("taken").acquire();
                });
                CompletableFuture<Lease> other =
                        inThread(() -> client.lock("other").acquire());
                waiter.join().interrupt();
                assertThatThrownBy(() -> waiting.get(PATIENCE_SECONDS, TimeUnit.SECONDS))
                        .hasCauseInstanceOf(InterruptedException.class);
                other.get(PATIENCE_SECONDS, TimeUnit.SECONDS).close();
            }
            // On a new connection, the client would first have to ask whether this lease is still held.
            held.renew();
            assertThat(held.isValid()).isTrue();
            assertThat(taken.isValid()).isTrue();
        }
    }

    /** One caller reads the socket itself, several leave it to the background thread. No answer may get lost when this changes. */
    @Test
    void oneCallerAndSeveralCallersTakeTurns() throws Exception {
        try (LockClient client = connect()) {
            for (int round = 0; round < 100; round++) {
                int callers = round % 3 == 0 ? 5 : 1;
                List<CompletableFuture<Void>> all = new ArrayList<>();
                for (int caller = 0; caller < callers; caller++) {
                    String name = "own-" + caller;
                    all.add(inThread(() -> {
                        for (int i = 0; i < 100; i++) {
                            client.lock(name).acquire().close();
                        }
                        return null;
                    }));
                }
                for (CompletableFuture<Void> done : all) {
                    done.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
                }
            }
        }
    }

    /** While the socket is left to a caller, the background thread looks at it only every few milliseconds. */
    @Test
    void anAsynchronousCallAfterBlockingOnesReturnsTheSocketToTheBackgroundThread() throws Exception {
        RemoteConfig config = RemoteConfig.parse("claviger://" + localhost(server.text()));
        SocketConnector connector = config.newConnector();
        RemoteBackend backend = new RemoteBackend(config.settings(), SystemTimeSource.INSTANCE, connector);
        backend.open().join();
        try (LockClient client = LockClient.over(backend)) {
            List<Supplier<CompletableFuture<?>>> calls = List.of(
                    () -> client.lock("mixed").acquireAsync().thenAccept(Lease::close),
                    () -> client.holdersAsync("mixed"),
                    () -> client.keyValues().putAsync("mixed", Value.text("value")),
                    () -> client.keyValues().forEachEntryAsync("mixed", entry -> {}));
            for (Supplier<CompletableFuture<?>> call : calls) {
                // A real call counts as a wait only if its answer has not arrived yet. These waits always count.
                for (int i = 0; i <= SocketSharingPolicy.WAITS_ALONE; i++) {
                    connector.await(new CompletableFuture<>(), 0);
                }
                for (int i = 0; i < 50; i++) {
                    client.lock("mixed").acquire().release();
                }
                assertThat(connector.isShared()).isFalse();
                call.get().get(PATIENCE_SECONDS, TimeUnit.SECONDS);
                assertThat(connector.isShared()).isTrue();
            }
        }
    }

    /** An interrupted thread cannot sleep, so it would occupy a core. */
    @Test
    void theBackgroundThreadForgetsAnInterrupt() throws Exception {
        BackgroundIoThread background = BackgroundIoThread.instance();
        CompletableFuture<Thread> thread = new CompletableFuture<>();
        background.execute(() -> thread.complete(Thread.currentThread()));
        thread.get(PATIENCE_SECONDS, TimeUnit.SECONDS).interrupt();
        await().atMost(Duration.ofSeconds(PATIENCE_SECONDS)).until(() -> {
            if (!thread.get().isInterrupted()) {
                return true;
            }
            connect().close();
            return false;
        });
    }

    @Test
    void anInterruptedThreadClosesTheClientLikeAnyOther() throws Exception {
        try (LockClient rival = connect()) {
            for (int i = 0; i < 20; i++) {
                LockClient client = connect();
                Lease held = client.lock("left").acquire();
                // Several threads that wait, so the background thread sends.
                List<CompletableFuture<Lease>> others = List.of(
                        inThread(() -> client.lock("first").acquire()),
                        inThread(() -> client.lock("second").acquire()),
                        inThread(() -> client.lock("third").acquire()));
                for (CompletableFuture<Lease> other : others) {
                    other.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
                }
                Thread.currentThread().interrupt();
                client.close();
                assertThat(Thread.interrupted()).isTrue();
                assertThat(held.isValid()).isFalse();
                assertThat(rival.lock("left").acquire(Duration.ofSeconds(PATIENCE_SECONDS)))
                        .get()
                        .satisfies(Lease::close);
            }
        }
    }

    /** The pool replaces two waiting threads, and refuses to replace the third. */
    @Test
    void waitingThreadsDoNotBlockTheirPool_andKeepWaitingIfItIsFull() throws Exception {
        int most = 3;
        ForkJoinPool pool = new ForkJoinPool(
                1, ForkJoinPool.defaultForkJoinWorkerThreadFactory, null, false, 1, most, 1, null, 1, TimeUnit.MINUTES);
        try (LockClient client = connect();
                Lease held = client.lock("pool").acquire()) {
            List<Future<String>> waiting = new ArrayList<>();
            for (int i = 1; i <= most; i++) {
                waiting.add(pool.submit(() -> {
                    try (Lease lease = client.lock("pool").acquire()) {
                        return lease.name();
                    }
                }));
            }
            await().until(() -> server.waiters("pool") == most);
            held.release();
            for (Future<String> done : waiting) {
                assertThat(done.get(PATIENCE_SECONDS, TimeUnit.SECONDS)).isEqualTo("pool");
            }
        } finally {
            pool.shutdownNow();
        }
    }

    /** A request may pass its limit before it is sent. A healthy server still grants a free lock. */
    @Test
    void aShortLimitIsNoFailure() throws Exception {
        try (LockClient client = connect()) {
            List<CompletableFuture<Void>> all = new ArrayList<>();
            for (int caller = 0; caller < 4; caller++) {
                String name = "short-" + caller;
                all.add(inThread(() -> {
                    for (int i = 0; i < 5_000; i++) {
                        client.lock(name)
                                .acquire(Duration.ofMillis(1))
                                .orElseThrow()
                                .close();
                    }
                    return null;
                }));
            }
            for (CompletableFuture<Void> done : all) {
                done.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
            }
        }
    }

    @Test
    void aRequestThatWaitsNeedsNoThread() {
        try (LockClient client = connect();
                LockClient rival = connect()) {
            Lease taken = rival.lock("popular").acquireAsync().join();
            int before = Thread.activeCount();
            List<CompletableFuture<Lease>> waiting = new ArrayList<>();
            for (int i = 0; i < WAITING; i++) {
                waiting.add(client.lock("popular").acquireAsync());
            }
            assertThat(Thread.activeCount()).isLessThan(before + 20);
            taken.close();
            for (CompletableFuture<Lease> next : waiting) {
                next.join().close();
            }
        }
    }

    @Test
    void virtualThreadsWaitWithoutAThreadThatCarriesThem() throws Exception {
        var make = Arrays.stream(Executors.class.getMethods())
                .filter(method -> method.getName().equals("newVirtualThreadPerTaskExecutor"))
                .findAny();
        assumeTrue(make.isPresent(), "this Java has no virtual threads");
        ExecutorService virtual = (ExecutorService) make.orElseThrow().invoke(null);
        try (LockClient client = connect();
                LockClient rival = connect()) {
            Lease taken = rival.lock("virtual").acquire();
            CountDownLatch ended = new CountDownLatch(WAITING);
            for (int i = 0; i < WAITING; i++) {
                virtual.submit(() -> {
                    client.runLocked("virtual", Lease::checkpoint);
                    ended.countDown();
                    return true;
                });
            }
            // This would wait for ever if the requests above occupied all threads.
            virtual.submit(() -> client.lock("free").acquire()).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
            taken.close();
            assertThat(ended.await(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
        } finally {
            virtual.shutdownNow();
        }
    }

    @Test
    void aStackOverflowInOneThreadLeavesTheClientToTheOthers() throws Exception {
        try (LockClient client = connect()) {
            for (int round = 0; round < 20; round++) {
                Thread deep = new Thread(null, () -> dive(client, new int[1]), "deep", 300_000 + round * 8L);
                deep.start();
                deep.join(TimeUnit.SECONDS.toMillis(PATIENCE_SECONDS));
                assertThat(deep.isAlive()).isFalse();
                inThread(() -> client.lock("after").acquire())
                        .get(PATIENCE_SECONDS, TimeUnit.SECONDS)
                        .close();
            }
        }
    }

    /** Acquires locks at the end of the stack, and then repeatedly a little above it. */
    @SuppressWarnings("InfiniteRecursion")
    private static void dive(LockClient client, int[] left) {
        try {
            dive(client, left);
        } catch (StackOverflowError end) {
            left[0] = 400;
        }
        if (left[0]-- > 0) {
            try {
                client.lock("deep").tryAcquire().ifPresent(Lease::close);
            } catch (StackOverflowError expected) {
                return;
            }
        }
    }

    @Test
    void anErrorWhileAFrameIsSentCostsOnlyTheConnection() throws Exception {
        RemoteConfig config = RemoteConfig.parse("claviger://" + localhost(server.text()));
        FailingConnector connector = new FailingConnector(config.newConnector());
        RemoteBackend backend = new RemoteBackend(config.settings(), SystemTimeSource.INSTANCE, connector);
        backend.open().join();
        try (LockClient client = LockClient.over(backend)) {
            for (int round = 0; round < 3; round++) {
                connector.failNext().set(true);
                inThread(() -> client.lock("after an error").acquire())
                        .get(PATIENCE_SECONDS, TimeUnit.SECONDS)
                        .close();
                assertThat(connector.failNext()).isFalse();
            }
        }
    }

    /** Connects over sockets. Sending a frame can fail as it does without memory. */
    private record FailingConnector(SocketConnector sockets, AtomicBoolean failNext) implements Connector {
        FailingConnector(SocketConnector sockets) {
            this(sockets, new AtomicBoolean());
        }

        @Override
        public void execute(Runnable task) {
            sockets.execute(task);
        }

        @Override
        public boolean isOnLoop() {
            return sockets.isOnLoop();
        }

        @Override
        public void await(CompletableFuture<?> future, long limitNanos) {
            sockets.await(future, limitNanos);
        }

        @Override
        public Stream open(ServerAddress server, Listener listener) {
            Stream stream = sockets.open(server, listener);
            return new Stream() {
                @Override
                public void send(ByteBuffer frame) {
                    if (failNext.getAndSet(false)) {
                        throw new OutOfMemoryError("as the test wants");
                    }
                    stream.send(frame);
                }

                @Override
                public boolean isConnecting() {
                    return stream.isConnecting();
                }

                @Override
                public void end() {
                    stream.end();
                }
            };
        }

        @Override
        public void close() {
            sockets.close();
        }
    }

    @Test
    void callbacksThatAllWaitKeepNobodyFromConnecting() {
        CountDownLatch end = new CountDownLatch(1);
        for (int i = 0; i < UserCallbacks.DEFAULT_THREADS; i++) {
            UserCallbacks.defaultExecutor().execute(() -> {
                try {
                    end.await();
                } catch (InterruptedException interrupted) {
                    Thread.currentThread().interrupt();
                }
            });
        }
        try {
            connect().close();
        } finally {
            end.countDown();
        }
    }
}
