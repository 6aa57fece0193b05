package io.claviger.testkit.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.platform.testkit.engine.EngineTestKit;

/** Tests that a test fails under its own name if another thread fails, or if it hangs. */
class UncaughtAssertionExtensionTest {
    private static final String DETECTION = "junit.jupiter.extensions.autodetection.enabled";

    /** Only the tests below run this class, because its name does not end like that of a test. */
    static class BareThreads {
        @Test
        void wrong() throws InterruptedException {
            inThread(() -> assertThat("as the test wants").isEmpty());
        }

        @Test
        void right() throws InterruptedException {
            inThread(() -> assertThat("").isEmpty());
        }

        private static void inThread(Runnable task) throws InterruptedException {
            Thread thread = new Thread(task);
            thread.start();
            thread.join();
        }
    }

    static class Hanging {
        static volatile CompletableFuture<Void> end = new CompletableFuture<>();

        @Test
        void ignoresInterrupts() {
            end.join();
        }
    }

    @Test
    void anAssertionInABareThreadFailsItsTest() {
        assertThat(failures(BareThreads.class, Map.of(DETECTION, "true", UncaughtAssertionExtension.ENABLED, "true")))
                .containsExactly("wrong()");
    }

    @Test
    void theThreadModeOfTheBuildEndsATestThatIgnoresInterrupts() {
        String mode = "junit.jupiter.execution.timeout.thread.mode.default";
        Map<String, String> settings = Map.of(
                "junit.jupiter.execution.timeout.default", "50 ms", mode, System.getProperty(mode, "SEPARATE_THREAD"));
        Hanging.end = new CompletableFuture<>();
        try {
            assertThat(CompletableFuture.supplyAsync(() -> failures(Hanging.class, settings)))
                    .succeedsWithin(Duration.ofMinutes(1))
                    .isEqualTo(List.of("ignoresInterrupts()"));
        } finally {
            Hanging.end.complete(null);
        }
    }

    private static List<String> failures(Class<?> tests, Map<String, String> settings) {
        return EngineTestKit.engine("junit-jupiter")
                .configurationParameters(settings)
                .selectors(selectClass(tests))
                .execute()
                .testEvents()
                .failed()
                .map(event -> event.getTestDescriptor().getDisplayName())
                .toList();
    }
}
