package io.claviger.backend;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockChange;
import io.claviger.LockClient;
import io.claviger.spi.ChangeFeed;
import io.claviger.spi.SystemTimeSource;
import io.claviger.spi.WatchRequest;
import io.claviger.watch.PollingChangeFeed;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** An error in one of Claviger's own callbacks does not vanish in a future. */
class CallbackFaultsTest {
    private final Error fault = new LinkageError("injected by the test");

    @Test
    void anErrorAfterAPoll_endsTheWatch() {
        PollingChangeFeed.PollFailureHandler faulty = new PollingChangeFeed.PollFailureHandler() {
            @Override
            public void succeeded() {
                throw fault;
            }

            @Override
            public boolean endsWatch(Throwable failure) {
                return false;
            }
        };
        try (LockClient client = LockClient.connect("local:CallbackFaultsTest")) {
            ChangeFeed<LockChange> feed = PollingChangeFeed.ofLocks(
                    client.backend(), new WatchRequest("x", false, WatchRequest.DEFAULT_POLL_EVERY), faulty);
            assertThat(feed.next().handle((changes, failure) -> failure).join()).isSameAs(fault);
        }
    }

    @Test
    void anErrorOfATimer_reachesTheHandlerOfItsThread() {
        CompletableFuture<Throwable> uncaught = new CompletableFuture<>();
        SystemTimeSource.INSTANCE.schedule(
                () -> {
                    Thread.currentThread().setUncaughtExceptionHandler((thread, thrown) -> {
                        thread.setUncaughtExceptionHandler(null);
                        uncaught.complete(thrown);
                    });
                    throw fault;
                },
                0);
        assertThat(uncaught.join()).isSameAs(fault);
    }
}
