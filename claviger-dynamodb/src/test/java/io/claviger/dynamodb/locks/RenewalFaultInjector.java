package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.InMemoryItemStore;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.spi.TimeSource;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Lets renewals meet the failures of DynamoDB in turn, while a test lets time pass. The blocking calls of the contract
 * could not wait for a retry in virtual time, so each failure is over before they go on.
 */
final class RenewalFaultInjector {
    private static final long SLOW_NANOS = 1_200_000_000L;
    private static final long CALM_NANOS = 2_000_000_000L;
    private static final List<DynamoOutcome.Failed> FAILURES =
            List.of(UnreliableLockTable.EXPIRED, UnreliableLockTable.THROTTLED, InMemoryItemStore.conflict(false));

    private final Set<ConditionalItemWrite> renewals = new HashSet<>();
    private long endNanos = Long.MIN_VALUE / 2;
    private int count;

    synchronized void timePassesUntil(long nanos) {
        endNanos = nanos;
    }

    /** Returns a layout whose renewals are recognised. */
    LockItemLayout marking(LockItemLayout layout) {
        return (LockItemLayout) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LockItemLayout.class}, (proxy, method, arguments) -> {
                    try {
                        Object result = method.invoke(layout, arguments);
                        if (method.getName().equals("renew")) {
                            mark((ConditionalItemWrite) result);
                        }
                        return result;
                    } catch (InvocationTargetException thrown) {
                        throw Objects.requireNonNullElse(thrown.getCause(), thrown);
                    }
                });
    }

    private synchronized void mark(ConditionalItemWrite renewal) {
        renewals.add(renewal);
    }

    /** Returns the number of the trouble for a write; -1 = none. */
    private synchronized int next(ConditionalItemWrite write, long nowNanos) {
        return renewals.remove(write) && endNanos - nowNanos > CALM_NANOS ? count++ % (FAILURES.size() + 1) : -1;
    }

    DynamoLockTable before(DynamoLockTable table, TimeSource time) {
        return new DynamoLockTable() {
            @Override
            public CompletableFuture<DynamoOutcome> write(ConditionalItemWrite write, long timeoutNanos) {
                int trouble = next(write, time.nanoTime());
                if (trouble < 0) {
                    return table.write(write, timeoutNanos);
                } else if (trouble < FAILURES.size()) {
                    return CompletableFuture.completedFuture(FAILURES.get(trouble));
                }
                CompletableFuture<DynamoOutcome> slow = new CompletableFuture<>();
                DynamoOutcome outcome = table.write(write, timeoutNanos).join();
                time.schedule(() -> slow.complete(outcome), SLOW_NANOS);
                return slow;
            }

            @Override
            public CompletableFuture<DynamoOutcome> read(String key, long timeoutNanos) {
                return table.read(key, timeoutNanos);
            }

            @Override
            public void close() {
                table.close();
            }
        };
    }

    /** Returns whether each trouble has occurred. */
    synchronized boolean hasCausedAll() {
        return count > FAILURES.size();
    }
}
