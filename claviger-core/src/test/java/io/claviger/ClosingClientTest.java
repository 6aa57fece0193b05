package io.claviger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a client that is closed while its tasks work. */
class ClosingClientTest {
    private static final Executor THREADS = Thread.ofPlatform().daemon()::start;

    private final String url = "local:" + UUID.randomUUID();
    private final LockClient leaving = LockClient.connect(url);
    private final LockClient staying = LockClient.connect(url);
    private final CompletableFuture<Lease> began = new CompletableFuture<>();
    private final CompletableFuture<Void> mayEnd = new CompletableFuture<>();

    @AfterEach
    void close() {
        staying.close();
    }

    private boolean isTaken(String name) {
        return !staying.holders(name).isEmpty();
    }

    /** Returns when the client has begun to close, which a request that waits for a lock notices first. */
    private CompletableFuture<Void> beginClosing() {
        CompletableFuture<Lease> waiter = leaving.lock(began.join().name()).acquireAsync();
        CompletableFuture<Void> closed = CompletableFuture.runAsync(leaving::close, THREADS);
        assertThatThrownBy(waiter::join).hasCauseInstanceOf(RejectedException.class);
        return closed;
    }

    @Test
    void S23_aTaskMayFinishAndTakeFurtherLocks_butNoOtherBegins() {
        CompletableFuture<Throwable> task = CompletableFuture.supplyAsync(
                () -> catchThrowable(() -> leaving.withListener(_ -> new LockListener.Use() {})
                        .runLocked("a", lease -> {
                            began.complete(lease);
                            mayEnd.join();
                            leaving.runLocked("b", Lease::checkpoint);
                        })),
                THREADS);
        Lease idle = leaving.lock("idle").tryAcquire().orElseThrow();
        CompletableFuture<Void> closed = beginClosing();
        assertThatThrownBy(leaving.lock("c")::tryAcquire).isInstanceOf(RejectedException.class);
        assertThat(isTaken("a")).isTrue();
        mayEnd.complete(null);
        assertThat(task.join()).isNull();
        closed.join();
        assertThat(List.of(isTaken("a"), isTaken("idle"), idle.isValid())).containsOnly(false);
    }

    @Test
    void S23_aJobRecordsItsSuccessFirst() throws InterruptedException {
        CompletableFuture<Throwable> job = CompletableFuture.supplyAsync(
                () -> catchThrowable(() -> leaving.once("job", "v1").run(attempt -> {
                    began.complete(attempt.lease());
                    mayEnd.join();
                })),
                THREADS);
        CompletableFuture<Void> closed = beginClosing();
        mayEnd.complete(null);
        closed.join();
        assertThat(job.join()).isNull();
        assertThat(staying.once("job", "v1").call(_ -> "again")).isEmpty();
    }

    @Test
    void S23_theFutureOfATaskMayFinish() throws InterruptedException {
        CompletableFuture<Void> result = leaving.callLocked("a", lease -> {
            began.complete(lease);
            return mayEnd;
        });
        CompletableFuture<Void> closed = beginClosing();
        assertThat(isTaken("a")).isTrue();
        mayEnd.complete(null);
        result.join();
        closed.join();
        assertThat(isTaken("a")).isFalse();
    }

    @Test
    void S23_aTaskMayCloseItsOwnClient() throws InterruptedException {
        Lease idle = leaving.lock("idle").acquire();
        leaving.runLocked("a", lease -> {
            leaving.close();
            lease.checkpoint();
            assertThat(isTaken("a")).isTrue();
        });
        staying.lock("idle").acquire().close();
        assertThat(idle.isValid()).isFalse();
    }

    @Test
    @Tag("full") // waits for both times of close()
    void S23_aTaskIsInterruptedAtLast_andKeepsItsLockUntilItEnds() throws InterruptedException {
        CompletableFuture<Throwable> interrupt = new CompletableFuture<>();
        CompletableFuture<Throwable> task = CompletableFuture.supplyAsync(
                () -> catchThrowable(() -> leaving.runLocked("a", lease -> {
                    began.complete(lease);
                    interrupt.complete(catchThrowable(new CountDownLatch(1)::await));
                    mayEnd.join();
                })),
                THREADS);
        beginClosing().join();
        assertThat(interrupt.join()).isInstanceOf(InterruptedException.class);
        assertThat(began.join().isValid()).isFalse();
        assertThat(isTaken("a")).isTrue();
        mayEnd.complete(null);
        assertThat(task.join())
                .isInstanceOfSatisfying(
                        LeaseLostException.class,
                        lost -> assertThat(lost.reason()).isEqualTo(LossReason.CLIENT_CLOSED));
        staying.lock("a").acquire().close();
    }
}
