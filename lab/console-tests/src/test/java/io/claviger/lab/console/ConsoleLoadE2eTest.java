package io.claviger.lab.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.assertions.LocatorAssertions.ContainsTextOptions;
import com.microsoft.playwright.options.AriaRole;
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
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Looks at a busy server. The limits are wide, because the machine has other work. */
class ConsoleLoadE2eTest extends BrowserTest {
    private static final int LOCKS = 100_000;
    private static final int CHANGES_PER_SECOND = 1_000;
    private static final int WATCHED_SECONDS = 3;

    private final AtomicLong changes = new AtomicLong();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    /**
     * Returns the longest time between two frames, in milliseconds. Watches for 3 s, and until the server has confirmed
     * the changes of 3 s.
     */
    private double longestFrameUnderLoad() {
        page.evaluate("""
                () => {
                    const watch = window.watch = {longest: 0, last: performance.now()};
                    const frame = now => {
                        watch.longest = Math.max(watch.longest, now - watch.last);
                        watch.last = now;
                        if (window.watch === watch) requestAnimationFrame(frame);
                    };
                    requestAnimationFrame(frame);
                }""");
        long wanted = changes.get() + (long) WATCHED_SECONDS * CHANGES_PER_SECOND;
        page.waitForTimeout(WATCHED_SECONDS * 1_000);
        page.waitForCondition(() -> changes.get() >= wanted || failure.get() != null);
        assertThat(failure.get()).as("a failure of the load").isNull();
        Object longest =
                page.evaluate("async () => { await new Promise(requestAnimationFrame); return watch.longest; }");
        return ((Number) longest).doubleValue();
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

    @Test
    void aHundredThousandLocksWithAThousandChangesASecond() {
        LockClient client = client("bulk", "host");
        List<CompletableFuture<Lease>> all = new ArrayList<>();
        for (int i = 0; i < LOCKS; i++) {
            all.add(client.lock("orders/" + i).acquireAsync());
        }
        all.forEach(CompletableFuture::join);
        LockClient busy = client("checkout", "shop");
        ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
        open.add(load::shutdownNow);
        var unused = load.scheduleAtFixedRate(
                () -> {
                    for (int i = 0; i < CHANGES_PER_SECOND / 100; i++) {
                        change(busy.lock("hot/" + i));
                    }
                },
                0,
                10,
                TimeUnit.MILLISECONDS);
        visit("");
        // The load holds up to ten locks more.
        assertThat(main())
                .containsText(
                        Pattern.compile("100,0(0\\d|10) locks are held\\. 2 sessions are open"),
                        new ContainsTextOptions().setTimeout(PATIENCE_MILLIS));
        assertThat(longestFrameUnderLoad()).as("the overview's longest frame").isLessThan(500);
        visit("locks");
        page.getByRole(AriaRole.SEARCHBOX).fill("orders/4711");
        assertShows(main(), "1–11 of 11");
        assertThat(page.url()).contains("q=orders%2F4711");
        assertThat(longestFrameUnderLoad()).as("the longest frame of the locks").isLessThan(500);
        shoot("many");
    }

    @Test
    void theFirstPaintIsQuickAndLittleIsLoaded() {
        visit("");
        assertThat(page.locator("main h1").first()).isVisible();
        page.reload();
        assertThat(page.locator("main h1").first()).isVisible();
        Object bytes = page.evaluate(
                "performance.getEntriesByType('resource').reduce((sum, entry) => sum + entry.transferSize, 0)");
        assertThat(((Number) bytes).intValue()).isBetween(1, 200 * 1024);
        Object paint = page.evaluate("performance.getEntriesByName('first-contentful-paint')[0].startTime");
        assertThat(((Number) paint).doubleValue())
                .as("first paint in milliseconds")
                .isLessThan(2_000);
    }
}
