package io.claviger.lab.console;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The measurements of {@code lab/bench/console}. They need a quiet machine, so Maven runs them only by name. */
class ConsoleTimes extends BrowserTest {
    @Test
    void firstPaint() {
        double bare = firstPaintOf(bareText());
        report("the first paint", firstPaintOf(url("")), bare, 2_000);
    }

    @Test
    void longestFrame() {
        try (BackgroundLoad busy = new BackgroundLoad(client("bulk", "host"), client("checkout", "shop"))) {
            page.navigate(bareText());
            double bare = longestFrameBeside(busy);
            visit("");
            assertShows(main(), "locks are held");
            report("the longest frame of the overview", longestFrameBeside(busy), bare, 500);
            visit("locks?q=orders%2F4711");
            assertShows(main(), "1–11 of 11");
            report("the longest frame of a search", longestFrameBeside(busy), bare, 500);
        }
    }

    private String bareText() {
        return server.httpUri() + "/health/serving";
    }

    private double firstPaintOf(String url) {
        page.navigate(url);
        page.reload();
        return number("""
                new Promise(resolve => new PerformanceObserver(list => {
                    list.getEntriesByName('first-contentful-paint').forEach(paint => resolve(paint.startTime));
                }).observe({type: 'paint', buffered: true}))""");
    }

    private double longestFrameBeside(BackgroundLoad busy) {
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
        busy.watch(page);
        return number("async () => { await new Promise(requestAnimationFrame); return watch.longest; }");
    }

    private static void report(String what, double millis, double bareMillis, double limitMillis) {
        System.out.printf("%s: %.0f ms, %.1f times that of bare text%n", what, millis, millis / bareMillis);
        assertThat(millis).as(what).isLessThan(limitMillis);
    }
}
