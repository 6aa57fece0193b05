package io.claviger.micrometer;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.DeadlockException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Compares the client's meters in {@code docs/monitoring.md} with those of a client. */
class MetricsPageTest {
    @Test
    void theNamesTypesTagsAndOutcomesAreThoseOfAClient() throws Exception {
        Set<String> measured = new TreeSet<>();
        for (Meter meter : meters()) {
            Meter.Id id = meter.getId();
            measured.add(id.getName() + " is a " + id.getType().name().toLowerCase(Locale.ROOT));
            for (Tag tag : id.getTags()) {
                measured.add(id.getName() + " has " + tag.getKey());
                if (tag.getKey().equals(LockMetricTags.OUTCOME)) {
                    measured.add(id.getName() + " ends " + tag.getValue());
                }
            }
        }
        for (Throwable failure : List.of(new DeadlockException("a", List.of()), new IllegalStateException())) {
            measured.add("claviger.lock.acquire ends " + LockMetricTags.failed(failure));
        }

        String page = Files.readString(Path.of("../docs/monitoring.md"));
        Set<String> described = new TreeSet<>();
        Pattern.compile("(?m)^\\| `(claviger\\.lock\\.\\w+)` \\| (\\w+)[^|]*\\|(.*)")
                .matcher(page)
                .results()
                .forEach(row -> {
                    described.add(row.group(1) + " is a " + row.group(2));
                    words(" `(\\w+)`", row.group(3)).forEach(tag -> described.add(row.group(1) + " has " + tag));
                    words("`outcome`: (.*) \\|", row.group(3))
                            .forEach(outcome -> described.add(row.group(1) + " ends " + outcome));
                });
        assertThat(described).containsExactlyElementsOf(measured);
        assertThat(words("`kind` is (.*)\\.", page)).isEqualTo(LockMetricTags.KINDS);
    }

    private static List<Meter> meters() throws InterruptedException {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        try (LockClient client = LockClient.connect("local:page").withListener(new LockMetrics(registry))) {
            var lease = client.lock("a").acquire();
            assertThat(client.lock("a").tryAcquire()).isEmpty();
            assertThat(client.lock("a").acquire(Duration.ofMillis(1))).isEmpty();
            client.lock("a").acquireAsync().cancel(true);
            lease.release();
            var expiring = client.lock("b", LockOptions.manualLease(Duration.ofHours(1)))
                    .acquire();
            expiring.renewAsync(Duration.ofMillis(10));
            // Listeners of a loss run side by side, so another one cannot tell that it is counted.
            await().until(() -> registry.find("claviger.lock.lost").counter() != null);
        }
        return registry.getMeters();
    }

    private static List<String> words(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .flatMap(found -> Pattern.compile(", | or ").splitAsStream(found.group(1)))
                .toList();
    }
}
