package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Capability;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.KeyValueTable;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.records.DynalockKeyValueBackend;
import io.claviger.dynamodb.records.InMemoryKeyValueTable;
import io.claviger.kv.Value;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Makes each use of the layout and of the table fail in turn, while a client makes every kind of call. */
@Tag("full")
class ClientFaultsTest {
    private enum Fault {
        THROWS_ONCE,
        KEEPS_THROWING,
        FAILS_ITS_FUTURE
    }

    @ParameterizedTest
    @EnumSource(DynamoLayout.class)
    void L30_everyCallEnds_andTheNameStaysUsable(DynamoLayout layout) {
        for (Fault fault : Fault.values()) {
            int position = 1;
            while (new Trial(layout, fault, position).meetsItsFault()) {
                position++;
            }
            assertThat(position).isGreaterThan(10);
        }
    }

    private static final class InjectedError extends Error {
        private static final long serialVersionUID = 1L;

        InjectedError() {
            super("injected by the test", null, false, false);
        }
    }

    private static final class Trial {
        /** Longer than all retries, and than a hand-off and a lease without a holder. */
        private static final int MAX_SECONDS = 120;

        private final InMemoryContractBackend space;
        private final Fault fault;
        private final int position;
        private int uses;
        private boolean armed;

        Trial(DynamoLayout layout, Fault fault, int position) {
            this.space = new InMemoryContractBackend(layout);
            this.fault = fault;
            this.position = position;
        }

        boolean meetsItsFault() {
            try (LockClient client = faultyClient();
                    LockClient other = space.open()) {
                Lease blocking = VirtualTimeFixture.take(other, "x");
                armed = true;
                end("acquire", () -> {
                            CompletableFuture<Lease> waiting = client.lock("x").acquireAsync();
                            space.advance(Duration.ofMillis(50));
                            blocking.release();
                            return waiting;
                        })
                        .ifPresent(lease -> use(client, lease));
                armed = false;
                blocking.close();
                assertThat(end("the next acquire", () -> client.lock("x").acquireAsync()))
                        .as(toString())
                        .isPresent();
            }
            space.close();
            return uses >= position;
        }

        private void use(LockClient client, Lease lease) {
            end("holders", () -> client.holdersAsync("x"));
            end("renew", lease::renewAsync);
            end("the next renew", lease::renewAsync);
            if (space.capabilities().contains(Capability.KEY_VALUE)) {
                end("put", () -> client.keyValues().putAsync("k", Value.text("1")));
                end("guarded put", () -> client.keyValues().ifHolding(lease).putAsync("k", Value.text("2")));
            }
            end("hand-off", () -> lease.handOffAsync(Duration.ofSeconds(10)))
                    .flatMap(text -> end("adopt", () -> client.adoptAsync(text)))
                    .ifPresent(adopted -> end("release", adopted::releaseAsync));
        }

        /** Waits for the end of a call, and returns its result; empty = it failed. */
        private <T> Optional<T> end(String name, Supplier<CompletableFuture<T>> start) {
            CompletableFuture<T> call = CompletableFuture.completedFuture(start).thenCompose(Supplier::get);
            for (int seconds = 0; seconds < MAX_SECONDS && !call.isDone(); seconds++) {
                space.advance(Duration.ofSeconds(1));
            }
            assertThat(call).as("%s, if %s", name, this).isDone();
            return call.handle((result, failure) -> Optional.ofNullable(result)).join();
        }

        private LockClient faultyClient() {
            DynamoLockTable table = new ScriptedTable(space.items);
            KeyValueTable records = faulty(KeyValueTable.class, new InMemoryKeyValueTable(space.items, table));
            return LockClient.over(new DynamoBackend(
                    new DynamoSettings("faulty", VirtualTimeFixture.LEASE.toNanos(), 1, Runnable::run),
                    faulty(DynamoLockTable.class, table),
                    faulty(LockItemLayout.class, space.layout),
                    space.time,
                    new SameThreadEventLoop(),
                    new SeededRandom(2),
                    Optional.of(DynalockKeyValueBackend.over(records))));
        }

        private <T> T faulty(Class<T> type, T sound) {
            return type.cast(Proxy.newProxyInstance(
                    type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                        boolean canFail =
                                fault != Fault.FAILS_ITS_FUTURE || method.getReturnType() == CompletableFuture.class;
                        if (armed && canFail && isDue()) {
                            if (fault == Fault.FAILS_ITS_FUTURE) {
                                return CompletableFuture.failedFuture(new InjectedError());
                            }
                            throw new InjectedError();
                        }
                        try {
                            return method.invoke(sound, arguments);
                        } catch (InvocationTargetException thrown) {
                            throw thrown.getCause();
                        }
                    }));
        }

        private boolean isDue() {
            uses++;
            return fault == Fault.THROWS_ONCE ? uses == position : uses >= position;
        }

        @Override
        public String toString() {
            return "use " + position + " " + fault;
        }
    }
}
