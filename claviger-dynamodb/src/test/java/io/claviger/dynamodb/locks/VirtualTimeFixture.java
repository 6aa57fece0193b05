package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.dynamodb.DynamoConfig;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

/** Two clients of a table in memory, in virtual time. Their locks have leases of 20 s by default. */
@Timeout(VirtualTimeFixture.SECONDS_PER_TEST)
public abstract class VirtualTimeFixture {
    public static final int SECONDS_PER_TEST = 60;
    public static final Duration LEASE = DynamoConfig.DEFAULT_LEASE;

    public final InMemoryContractBackend space;
    public final ScriptedTable tableOfA;
    public final ScriptedTable tableOfB;
    public final LockClient a;
    public final LockClient b;

    public VirtualTimeFixture(Function<TimeSource, LockItemLayout> layout) {
        space = new InMemoryContractBackend(layout);
        tableOfA = new ScriptedTable(space.items);
        tableOfB = new ScriptedTable(space.items);
        a = LockClient.over(space.backend("a", tableOfA));
        b = LockClient.over(space.backend("b", tableOfB));
    }

    @AfterEach
    public final void close() {
        a.close();
        b.close();
        space.close();
    }

    public final void pass(Duration time) {
        space.advance(time);
    }

    public final void passSeconds(double seconds) {
        pass(Duration.ofNanos((long) (seconds * 1e9)));
    }

    public static Lease take(LockClient client, String name) {
        return take(client, name, LockOptions.DEFAULT);
    }

    public static Lease take(LockClient client, String name, LockOptions options) {
        return client.lock(name, options)
                .tryAcquire()
                .orElseThrow(() -> new AssertionError("'" + name + "' is not free"));
    }

    public static CompletableFuture<Lease> queue(LockClient client, String name) {
        CompletableFuture<Lease> waiting = client.lock(name).acquireAsync();
        assertThat(waiting).isNotDone();
        return waiting;
    }

    /** Returns the result of a future that must be complete. */
    public static <T> T done(CompletableFuture<T> future) {
        assertThat(future).isCompleted();
        return future.join();
    }

    /** Returns the exception of a future that must have failed. */
    public static Throwable failure(CompletableFuture<?> future) {
        assertThat(future).isCompletedExceptionally();
        try {
            throw new AssertionError("succeeded: " + future.join());
        } catch (CompletionException failed) {
            return failed.getCause() == null ? failed : failed.getCause();
        }
    }

    /** Returns a list to which each loss of the lease is added. */
    public static List<LossReason> losses(Lease lease) {
        List<LossReason> losses = new CopyOnWriteArrayList<>();
        lease.onLost(losses::add);
        return losses;
    }

    public final DynamoItem item(String name) {
        return space.items.peek(name).orElseThrow(() -> new AssertionError("there is no item '" + name + "'"));
    }
}
