package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.NativeItemLayout;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Other clients that constantly acquire and release the lock, so that requests lose the race for free permits. */
class RivalsTest extends VirtualTimeFixture {
    RivalsTest() {
        super(NativeItemLayout::new);
    }

    /** A table in which another client changes the item before each write. */
    private final class Bustle implements DynamoLockTable {
        private final ScriptedTable table = new ScriptedTable(space.items);
        private int number;

        @Override
        public CompletableFuture<DynamoOutcome> write(ConditionalItemWrite write, long timeoutNanos) {
            DynamoItem item = space.items.peek("x").orElseThrow();
            if (number < 10_000) {
                space.items.put("x", item.with(NativeItemLayout.VERSION, "rival-" + number++));
            }
            return table.write(write, timeoutNanos);
        }

        @Override
        public CompletableFuture<DynamoOutcome> read(String key, long timeoutNanos) {
            return table.read(key, timeoutNanos);
        }

        @Override
        public void close() {}
    }

    @Test
    void S22_aTryThatIsOvertakenDoesNotReportFreePermitsAsTaken() {
        assertThat(a.semaphore("x", 5).tryAcquire()).isPresent();
        Bustle bustle = new Bustle();
        try (io.claviger.LockClient busy = io.claviger.LockClient.over(space.backend("busy", bustle))) {
            assertThat(failure(busy.semaphore("x", 5).tryAcquireAsync()))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("other clients");
            assertThat(bustle.table.requests()).isEqualTo(50);

            bustle.number = 10_000 - 30;
            assertThat(busy.semaphore("x", 5).tryAcquire()).isPresent();
        }
    }

    @Test
    void whoIsOvertakenAllTheTimeKeepsToTheBudget() {
        Lease other = a.semaphore("x", 5).tryAcquire().orElseThrow();
        Bustle bustle = new Bustle();
        try (io.claviger.LockClient busy = io.claviger.LockClient.over(space.backend("busy", bustle))) {
            CompletableFuture<Lease> waiting = busy.semaphore("x", 5).acquireAsync();
            passSeconds(10);
            assertThat(waiting).isNotDone();
            assertThat(bustle.table.requests()).isBetween(50, 130);
            bustle.number = 10_000;
            passSeconds(1);
            done(waiting).release();
        }
        assertThat(other.isValid()).isTrue();
    }
}
