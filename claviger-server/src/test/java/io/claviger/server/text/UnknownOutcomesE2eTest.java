package io.claviger.server.text;

import static io.claviger.fixtures.Await.await;
import static io.claviger.server.text.TextClients.lockCount;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.Seed;
import io.claviger.fixtures.server.TestServer;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests clients that lock and disconnect, with an engine that answers late and sometimes fails to report whether a
 * command was applied.
 */
@ExtendWith(Seed.class)
class UnknownOutcomesE2eTest {
    private static final int CLIENTS = 1_500;
    private static final int THREADS = 32;
    private static final int NAMES = 8;
    private static final int FAILURES_PER_MILLE = 10;
    private static final int ENOUGH = CLIENTS / 4;

    /** On a busy machine, fewer clients get their lock within their wait. */
    private static final int MOST_ROUNDS = 10;

    private final AtomicInteger unknown = new AtomicInteger();

    @Test
    void S9_nothingStaysLockedWhenAllClientsHaveLeft() throws Exception {
        TestServer server = TestServer.builder().lateReplies(FAILURES_PER_MILLE).start();
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try {
            SplittableRandom random = new SplittableRandom(Seed.VALUE);
            int granted = 0;
            for (int round = 0; round < MOST_ROUNDS && (granted <= ENOUGH || unknown.get() == 0); round++) {
                List<Callable<Integer>> clients = new ArrayList<>();
                for (int i = 0; i < CLIENTS; i++) {
                    SplittableRandom own = random.split();
                    clients.add(() -> lockAndLeave(server, own));
                }
                for (Future<Integer> client : threads.invokeAll(clients)) {
                    granted += client.get();
                }
            }
            assertThat(granted).as("clients that were granted a lock").isGreaterThan(ENOUGH);
            assertThat(unknown).as("unknown outcomes").hasPositiveValue();
            await("the last lock to be free").until(() -> lockCount(server) == 0);
        } finally {
            threads.shutdownNow();
            server.close();
        }
    }

    /** Requests a lock and disconnects. Returns 1 if the lock was granted. */
    private int lockAndLeave(TestServer server, SplittableRandom random) {
        String name = "n" + random.nextInt(NAMES);
        String wait = random.nextBoolean() ? "" : ",wait:0.0" + random.nextInt(1, 10);
        boolean session = random.nextInt(3) == 0;
        try (RawSocket wire = new RawSocket(server.text())) {
            wire.send((session ? ".session\n" : "") + "lock,name:" + name + wait + (session ? ",id:1" : "") + "\n");
            int leave = random.nextInt(5);
            if (leave == 0) {
                return 0;
            } else if (leave == 1) {
                wire.halfClose();
            }
            String response = session ? wire.line() + wire.line() : wire.line();
            if (response.contains("outcome unknown")) {
                unknown.incrementAndGet();
            }
            if (!session && leave == 2 && response.equals("ok")) {
                wire.send("release\n").rest();
            } else if (leave == 3) {
                wire.reset();
            }
            return response.contains("ok") ? 1 : 0;
        } catch (UncheckedIOException ended) {
            // The server closes a connection if the outcome of a request is unknown.
            return 0;
        }
    }
}
