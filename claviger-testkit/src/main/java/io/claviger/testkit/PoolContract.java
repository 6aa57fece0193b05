package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Capability;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.NotHoldingException;
import io.claviger.Pool;
import io.claviger.PoolLease;
import io.claviger.RejectedException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests for pools of named items (I1 to I4). */
@SuppressWarnings("MemberName")
abstract class PoolContract extends OnceContract {
    private static final Set<Capability> PARTS =
            Set.of(Capability.FIFO_QUEUE, Capability.SEMAPHORES, Capability.KEY_VALUE);

    private Pool pool(LockClient client, String... items) {
        return pool(client, LockOptions.DEFAULT, items);
    }

    private Pool pool(LockClient client, LockOptions options, String... items) {
        if (!backend.hasPools()) {
            PARTS.stream().sorted().forEach(this::assumeCapability);
        }
        return client.pool(name(), List.of(items), options);
    }

    private PoolLease take(Pool pool) {
        return (PoolLease) take(pool.asLock());
    }

    private CompletableFuture<PoolLease> queue(Pool pool) {
        CompletableFuture<PoolLease> waiting = pool.acquireAsync();
        assertWaiting(waiting);
        return waiting;
    }

    @Test
    final void I1_eachCallerGetsAnItemWithATokenOfItsOwn() {
        PoolLease first = take(pool(a, "x", "y/z"));
        PoolLease second = take(pool(b, "x", "y/z"));
        assertThat(List.of(first.item(), second.item())).containsExactly("x", "y/z");
        assertThat(first.name()).isEqualTo(name() + "/.item/x");
        assertTaken(pool(c, "x", "y/z").asLock());
        assertThat(pool(c, "x", "y/z").holders())
                .hasEntrySatisfying("x", holder -> assertThat(holder.token()).isEqualTo(first.token()))
                .hasEntrySatisfying("y/z", holder -> assertThat(holder.token()).isEqualTo(second.token()));

        store(b).ifHolding(second).put(name("key"), text("mine"));
        second.release();
        PoolLease third = take(pool(c, "x", "y/z"));
        assertThat(third.item()).isEqualTo("y/z");
        assertThat(third.token().value()).isGreaterThan(second.token().value());
        assertThatThrownBy(() -> store(b).ifHolding(second).put(name("key"), text("late")))
                .isInstanceOf(NotHoldingException.class);
    }

    @Test
    final void I1_aRevokedPoolPassesAnItemOnOnlyWhenItsHolderConfirms() {
        PoolLease revoked = take(pool(a, "x"));
        CompletableFuture<LossReason> loss = new CompletableFuture<>();
        revoked.onLost(loss::complete);
        CompletableFuture<PoolLease> next = queue(pool(b, "x"));
        backend.revoke(name());
        assertThat(await(loss)).isEqualTo(LossReason.REVOKED);
        assertThat(revoked.isValid()).isFalse();
        assertThatThrownBy(revoked::checkpoint).isInstanceOf(LeaseLostException.class);
        assertWaiting(next);
        revoked.close();
        assertThat(await(next).item()).isEqualTo("x");
    }

    @Test
    final void I1_aBackendWithoutThePartsNamesOneThatHasThem() {
        if (backend.hasPools()) {
            assertThat(pool(a, "x").items()).containsExactly("x");
        } else {
            assertThatThrownBy(() -> a.pool(name(), List.of("x")))
                    .isInstanceOf(UnsupportedOperationException.class)
                    .hasMessageContaining("Claviger server");
        }
        assertThatThrownBy(() -> a.pool(name(), List.of("x", "x"))).isInstanceOf(IllegalArgumentException.class);
        assertFree(b.lock(name()));
    }

    @Test
    final void I2_callersAreServedInOrder() {
        assumeCapability(Capability.FIFO_QUEUE);
        PoolLease x = take(pool(a, "x", "y"));
        PoolLease y = take(pool(a, "x", "y"));
        CompletableFuture<PoolLease> cancelled = queue(pool(c, "x", "y"));
        CompletableFuture<PoolLease> first = queue(pool(b, "x", "y"));
        CompletableFuture<PoolLease> second = queue(pool(c, "x", "y"));
        cancelled.cancel(true);
        backend.settle();
        y.release();
        assertThat(await(first).item()).isEqualTo("y");
        assertWaiting(second);
        x.release();
        assertThat(await(second).item()).isEqualTo("x");
    }

    @Test
    final void I3_theItemOfAClosedClientGoesToTheWaiter() {
        take(pool(b, "x", "y"));
        take(pool(a, "x", "y"));
        CompletableFuture<PoolLease> waiting = queue(pool(c, "x", "y"));
        a.close();
        assertThat(await(waiting).item()).isEqualTo("y");
    }

    @Test
    final void I3_anExpiredItemGoesToTheWaiterWhileItsClientLives() {
        PoolLease hanging = take(pool(a, manual(), "x"));
        CompletableFuture<PoolLease> waiting = queue(pool(b, "x"));
        advance(120);
        assertThat(await(waiting).item()).isEqualTo("x");
        assertThatThrownBy(hanging::checkpoint).isInstanceOf(LeaseLostException.class);
    }

    @Test
    final void I3_aWaiterGetsWhicheverItemBecomesFreeFirst() {
        assumeTimeControl();
        take(pool(a, LockOptions.atLeast(lease().multipliedBy(100)), "x", "y")).release();
        PoolLease y = take(pool(b, "x", "y"));
        assertThat(pool(c, "x", "y").tryAcquire()).isEmpty();
        CompletableFuture<PoolLease> waiting = queue(pool(c, "x", "y"));
        y.release();
        assertThat(await(waiting).item()).isEqualTo("y");
    }

    @Test
    final void I4_aCallerWithOtherItemsIsRefusedWhileThePoolIsInUse() {
        PoolLease held = take(pool(a, "x", "y"));
        assertRefused(pool(b, "x", "z"));
        assertRefused(pool(b, "x", "y", "z"));
        PoolLease sameInAnotherOrder = take(pool(b, "y", "x"));
        assertRefused(pool(c, "x", "z"));
        assertThatThrownBy(() -> pool(c, "x", "z").tryAcquire()).isInstanceOf(RejectedException.class);

        held.release();
        sameInAnotherOrder.release();
        assertThat(take(pool(c, "z", "x")).item()).isEqualTo("z");
        assertThat(failure(pool(a, "x", "y").acquireAsync())).isInstanceOf(RejectedException.class);
    }

    private void assertRefused(Pool other) {
        assertThat(failure(other.acquireAsync()))
                .isInstanceOf(RejectedException.class)
                .hasMessageContainingAll("in use with the items ", "names " + String.join(",", other.items()));
        backend.settle();
    }
}
