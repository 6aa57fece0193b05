package io.claviger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the default methods with a user's implementation, which has only the required methods. */
class LeaseTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private final LockClient client = LockClient.connect("local:");

    private record UsersLease(Lease held) implements Lease {
        @Override
        public String name() {
            return held.name();
        }

        @Override
        public FencingToken token() {
            return held.token();
        }

        @Override
        public String key() {
            return held.key();
        }

        @Override
        public Duration validity() {
            return held.validity();
        }

        @Override
        public boolean isValid() {
            return held.isValid();
        }

        @Override
        public void checkpoint() {
            held.checkpoint();
        }

        @Override
        public void onLost(Consumer<LossReason> listener) {
            held.onLost(listener);
        }

        @Override
        public void renew() {
            held.renew();
        }

        @Override
        public CompletableFuture<Void> renewAsync() {
            return held.renewAsync();
        }

        @Override
        public void release() {
            held.release();
        }

        @Override
        public CompletableFuture<Void> releaseAsync() {
            return held.releaseAsync();
        }

        @Override
        public String handOff(Duration adoptable) {
            return held.handOff(adoptable);
        }

        @Override
        public CompletableFuture<String> handOffAsync(Duration adoptable) {
            return held.handOffAsync(adoptable);
        }

        @Override
        public void close() {
            held.close();
        }
    }

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void aReaderIsNotCalledExclusive() throws InterruptedException {
        Lease lease = new UsersLease(client.readWriteLock("read").readLock().acquire());
        assertThat(lease.isExclusive()).isFalse();
    }

    @Test
    void anotherLengthIsRefused() throws InterruptedException {
        Lease lease = new UsersLease(
                client.lock("fixed", LockOptions.manualLease(HOUR)).acquire());
        Duration longer = HOUR.multipliedBy(2);
        assertThatThrownBy(() -> lease.renew(longer))
                .isInstanceOf(UnsupportedOperationException.class)
                .hasMessageContaining("UsersLease cannot change the length");
        CompletableFuture<Void> renewed = lease.renewAsync(longer);
        assertThatThrownBy(renewed::join).hasCauseInstanceOf(UnsupportedOperationException.class);
        assertThat(lease.validity()).isPositive().isLessThan(HOUR);
    }

    @Test
    void anUnusedLeaseIsClosed() throws InterruptedException {
        new UsersLease(client.lock("unused").acquire()).closeUnused();
        assertThat(client.lock("unused").tryAcquire()).isPresent();
    }
}
