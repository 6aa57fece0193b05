package io.claviger.dynamodb.locks;

import static io.claviger.dynamodb.locks.VirtualTimeFixture.take;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.FencingToken;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.items.DynamoItem;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@SuppressWarnings("MemberName")
class RestoredTableTest {
    @ParameterizedTest
    @EnumSource
    void S3_aRestoredTableRepeatsNoTokenOfALock(DynamoLayout layout) {
        assertTokensGrow(layout, client -> take(client, "x"));
    }

    @Test
    void S3_aRestoredTableRepeatsNoTokenOfASemaphore() {
        assertTokensGrow(
                DynamoLayout.NATIVE,
                client -> client.semaphore("x", 3).tryAcquire().orElseThrow());
    }

    @Test
    void S3_aHandOffThatIsAdoptedAgainAfterARestoreGetsANewToken() {
        try (InMemoryContractBackend space = new InMemoryContractBackend(DynamoLayout.NATIVE);
                LockClient client = LockClient.over(space.backend("a"))) {
            String text = take(client, "x").handOff(Duration.ofHours(1));
            DynamoItem backup = space.items.peek("x").orElseThrow();
            Lease first = client.adopt(text);
            first.release();
            space.advance(Duration.ofSeconds(3));
            space.items.put("x", backup);
            assertThat(client.adopt(text).token()).isGreaterThan(first.token());
        }
    }

    private static void assertTokensGrow(DynamoLayout layout, Function<LockClient, Lease> acquire) {
        try (InMemoryContractBackend space = new InMemoryContractBackend(layout);
                LockClient before = LockClient.over(space.backend("before"));
                LockClient after = LockClient.over(space.backend("after"))) {
            acquire.apply(before).release();
            Map<String, DynamoItem> backup = new HashMap<>();
            space.items
                    .keys("")
                    .forEach(key -> backup.put(key, space.items.peek(key).orElseThrow()));
            FencingToken last = new FencingToken(1);
            for (int grants = 0; grants < 5; grants++) {
                try (Lease lease = acquire.apply(before)) {
                    last = lease.token();
                }
            }
            space.advance(Duration.ofSeconds(3));
            backup.forEach(space.items::put);
            assertThat(acquire.apply(after).token()).isGreaterThan(last);
        }
    }
}
