package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.LynkItemLayout;
import io.claviger.dynamodb.items.NativeItemLayout;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Items that no client would write. Each is refused with a message and left unchanged, and no request waits for it. */
class OddItemsTest {
    private static final BigDecimal HUGE = BigDecimal.TEN.pow(30);
    private static final BigDecimal LAST = BigDecimal.valueOf((1L << 53) - 1);
    private static final BigDecimal ZERO = BigDecimal.ZERO;

    private static Map<String, Object> tombstone(Object token) {
        return new HashMap<>(
                Map.of("versionNumber", "v", "leaseDuration", ZERO, "grantKey", "k", "fencingToken", token));
    }

    private static void assertLeftAlone(InMemoryContractBackend space, Map<String, Object> odd) {
        for (String seen : List.of("never", "before")) {
            DynamoItem item = new DynamoItem(odd);
            space.items.put("x", item);
            DynamoItem before = space.items.peek("x").orElseThrow();
            try (LockClient client = LockClient.over(space.backend(seen))) {
                CompletableFuture<?> waiting = client.lock("x").acquireAsync();
                space.advance(Duration.ofSeconds(2));
                assertThat(VirtualTimeFixture.failure(waiting))
                        .as(odd.toString())
                        .isInstanceOf(RejectedException.class)
                        .hasMessageContaining("left alone");
                assertThatThrownBy(() -> client.lock("x").tryAcquire()).isInstanceOf(RejectedException.class);
                assertThat(client.holders("x")).isEmpty();
            }
            assertThat(space.items.peek("x")).contains(before);
        }
        space.close();
    }

    @Test
    void tokensThatNoneCanBe() {
        for (Object token : List.of(ZERO, BigDecimal.ONE.negate(), HUGE, LAST, "seven")) {
            assertLeftAlone(new InMemoryContractBackend(NativeItemLayout::new), tombstone(token));
        }
    }

    @Test
    void versionsOfRecordsThatNoneCanBe() {
        for (Object version : List.of(HUGE, LAST, ZERO, BigDecimal.ONE.negate(), "seven")) {
            Map<String, Object> odd = Map.of("version", version, "expires", BigDecimal.ONE);
            assertLeftAlone(new InMemoryContractBackend(time -> new DynalockItemLayout(time, true)), odd);
        }
        assertLeftAlone(
                new InMemoryContractBackend(time -> new DynalockItemLayout(time, true)),
                Map.of("expires", BigDecimal.ONE));
    }

    @Test
    void itemsOfTokensThatHaveNone() {
        for (Object token : List.of(ZERO, HUGE, "seven")) {
            InMemoryContractBackend space = new InMemoryContractBackend(time -> new LynkItemLayout(time, true));
            space.items.put("lynk-fence/x", new DynamoItem(Map.of("fencingToken", token)));
            DynamoItem before = space.items.peek("lynk-fence/x").orElseThrow();
            try (LockClient client = LockClient.over(space.backend("a"))) {
                assertThatThrownBy(() -> client.lock("x").tryAcquire())
                        .isInstanceOf(RejectedException.class)
                        .hasMessageContaining("left alone");
                CompletableFuture<?> waiting = client.lock("x").acquireAsync();
                space.advance(Duration.ofSeconds(2));
                assertThat(VirtualTimeFixture.failure(waiting)).isInstanceOf(RejectedException.class);
                space.items.put(
                        "x",
                        new DynamoItem(Map.of(
                                "versionNumber", "9d3c2c5e", "leaseDuration", BigDecimal.TEN, "hostIdentifier", "h")));
                CompletableFuture<?> holders = client.holdersAsync("x");
                space.advance(Duration.ofSeconds(1));
                assertThat(holders).isCompleted();
            }
            assertThat(space.items.peek("lynk-fence/x")).contains(before);
            space.close();
        }
    }
}
