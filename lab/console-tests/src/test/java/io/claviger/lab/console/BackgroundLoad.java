package io.claviger.lab.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LockClient;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Holds 100,000 locks below {@code orders/}, and takes and releases ten others 1,000 times a second. */
final class BackgroundLoad implements AutoCloseable {
    private static final int LOCKS = 100_000;
    private static final int CHANGES_PER_SECOND = 1_000;
    private static final int WATCHED_SECONDS = 3;

    private final ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
    private final AtomicLong changes = new AtomicLong();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    BackgroundLoad(LockClient holder, LockClient changer) {
        List<CompletableFuture<Lease>> all = new ArrayList<>();
        for (int i = 0; i < LOCKS; i++) {
            all.add(holder.lock("orders/" + i).acquireAsync());
        }
        all.forEach(CompletableFuture::join);
        var unused = load.scheduleAtFixedRate(
                () -> {
                    for (int i = 0; i < CHANGES_PER_SECOND / 100; i++) {
                        change(changer.lock("hot/" + i));
                    }
                },
                0,
                10,
                TimeUnit.MILLISECONDS);
    }

    private void change(DistributedLock lock) {
        var unused = lock.acquireAsync().thenCompose(Lease::releaseAsync).whenComplete((released, failed) -> {
            if (failed == null) {
                changes.incrementAndGet();
            } else {
                failure.compareAndSet(null, failed);
            }
        });
    }

    /** Lets a page run for 3 s, and until the server has confirmed the changes of 3 s. */
    void watch(Page page) {
        long wanted = changes.get() + (long) WATCHED_SECONDS * CHANGES_PER_SECOND;
        page.waitForTimeout(WATCHED_SECONDS * 1_000);
        page.waitForCondition(() -> changes.get() >= wanted || failure.get() != null);
        assertThat(failure.get()).as("a failure of the load").isNull();
    }

    @Override
    public void close() {
        load.shutdownNow();
    }
}
