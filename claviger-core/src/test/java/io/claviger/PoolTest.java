package io.claviger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.kv.Value;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PoolTest {
    private final LockClient client = LockClient.connect("local:PoolTest");

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void badItemsAreRefusedWithTheirCause() {
        assertThatThrownBy(() -> client.pool("p", List.of())).hasMessageContaining("1 to 256 items");
        assertThatThrownBy(() -> client.pool("p", List.of("a", " "))).hasMessageContaining("item 2 is empty");
        assertThatThrownBy(() -> client.pool("p", List.of("a", "b", "a"))).hasMessageContaining("'a' is named twice");
        assertThatThrownBy(() -> client.pool("p", List.of("a\r"))).hasMessageContaining("control characters");
        assertThatThrownBy(() -> client.pool("p", List.of("a".repeat(129)))).hasMessageContaining("128 characters");
        assertThatThrownBy(() -> client.pool("p".repeat(1010), List.of("a"))).hasMessageContaining("1009 characters");
    }

    @Test
    void I1_theLargestPoolGivesEachItemOnce() {
        List<String> items = IntStream.range(0, Pool.MAX_ITEMS)
                .mapToObj(i -> String.valueOf((char) ('一' + i)).repeat(Pool.MAX_ITEM_LENGTH))
                .toList();
        Pool pool = client.pool("p".repeat(Pool.MAX_NAME_LENGTH), items);
        List<CompletableFuture<PoolLease>> asked = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
            asked.add(pool.acquireAsync());
        }
        assertThat(asked).extracting(lease -> lease.join().item()).doesNotHaveDuplicates();
    }

    @Test
    void L5_aWaitForAnItemEndsOnTimeAndLeavesNothingBehind() throws InterruptedException {
        Pool pool = client.pool("p", List.of("a"));
        try (Lease item = client.lock("p/.item/a").acquire()) {
            assertThat(pool.acquire(Duration.ofMillis(50))).isEmpty();
            assertThat(client.holders("p")).isEmpty();
            item.checkpoint();
        }
        assertThat(pool.tryAcquire().map(PoolLease::item)).isEqualTo(Optional.of("a"));
    }

    @Test
    void I4_aRecordOfTheFirstFormatIsReadAndAForeignOneIsKept() throws InterruptedException {
        try (Lease permit = client.semaphore("p", 2).acquire()) {
            String token = "token=" + permit.token().value();
            client.keyValues().put(".claviger/pool/p", Value.text("format=1&" + token + "&item=a+1&item=b"));
            assertThatThrownBy(client.pool("p", List.of("a", "b"))::acquire).hasMessageContaining("items a 1,b,");
        }
        client.keyValues().put(".claviger/pool/p", Value.text("mine"));
        assertThatThrownBy(client.pool("p", List.of("a", "b"))::acquire)
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("'.claviger/pool/p'");
        assertThat(client.keyValues().get(".claviger/pool/p").orElseThrow().value())
                .isEqualTo(Value.text("mine"));
    }
}
