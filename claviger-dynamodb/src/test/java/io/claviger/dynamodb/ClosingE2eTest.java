package io.claviger.dynamodb;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.IndeterminateException;
import io.claviger.LockClient;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.FaultProxy.Direction;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Closes the real SDK client while requests are under way. */
@SuppressWarnings("MemberName")
class ClosingE2eTest {
    private static final long TIMEOUT_SECONDS = 30;

    private final EmulatorFixture emulator = EmulatorFixture.running();
    private final String table = emulator.newTable(DynalockRecord.ID, DynalockRecord.NAME);

    private LockClient client(URI endpoint) {
        return DynamoConfig.builder(table)
                .layout(DynamoLayout.DYNALOCK)
                .region("eu-west-1")
                .endpoint(endpoint)
                .build()
                .connect();
    }

    @BeforeAll
    static void setCredentials() {
        System.setProperty("aws.accessKeyId", "test");
        System.setProperty("aws.secretAccessKey", "test");
    }

    @AfterAll
    static void clearCredentials() {
        System.clearProperty("aws.accessKeyId");
        System.clearProperty("aws.secretAccessKey");
    }

    @Test
    @Tag("full")
    void K4_aWriteThatWasDoneAsItsClientWasClosedIsNotToldAsNotDone() throws Exception {
        FaultProxy proxy = FaultProxy.to(new InetSocketAddress(
                emulator.endpoint().getHost(), emulator.endpoint().getPort()));
        try (LockClient other = client(emulator.endpoint());
                proxy) {
            LockClient closing =
                    client(URI.create("http://127.0.0.1:" + proxy.address().getPort()));
            long version = closing.keyValues().put("key", Value.text("before")).version();
            proxy.hold(Direction.TO_CLIENT);
            CompletableFuture<?> written = closing.keyValues().atomicPutAsync("key", Value.text("after"), version);
            await("the write")
                    .until(() ->
                            other.keyValues().get("key").map(Entry::version).orElseThrow() != version);
            closing.close();
            assertThatThrownBy(() -> written.get(TIMEOUT_SECONDS, TimeUnit.SECONDS))
                    .isInstanceOf(ExecutionException.class)
                    .hasCauseInstanceOf(IndeterminateException.class);
        }
    }
}
