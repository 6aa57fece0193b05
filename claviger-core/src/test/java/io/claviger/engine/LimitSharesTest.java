package io.claviger.engine;

import static io.claviger.engine.LimitShares.CAPACITY;
import static io.claviger.engine.LimitShares.MAX_LIMIT;
import static io.claviger.engine.LimitShares.limit;
import static io.claviger.engine.LimitShares.permits;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.claviger.DistributedLock;
import io.claviger.LockClient;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.locks.Lock;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The arithmetic of limits, for every limit. */
@SuppressWarnings("MemberName")
class LimitSharesTest {
    private static List<Integer> limitsThatViolate(IntPredicate rule) {
        return IntStream.rangeClosed(1, MAX_LIMIT).filter(rule.negate()).boxed().toList();
    }

    @Test
    void S21_exactlyAsManyHoldersFitAsTheLimitSays() {
        assertThat(limitsThatViolate(
                        each -> (long) permits(each) * each <= CAPACITY && permits(each) * (each + 1L) > CAPACITY))
                .isEmpty();
    }

    /** So no mix of holders takes less than the same number of holders with the greatest of their limits. */
    @Test
    void S21_aSmallerLimitTakesMorePermits() {
        assertThat(limitsThatViolate(each -> each == 1 || permits(each - 1) > permits(each)))
                .isEmpty();
    }

    @Test
    void S21_theNumbersAreThoseOfTheOtherLanguages() {
        assertThat(List.of(permits(1), permits(10), permits(46_340)))
                .containsExactly(2_147_483_646, 214_748_364, 46_341);
    }

    @Test
    void S21_aLimitOutOfRangeIsRefused() {
        for (int wrong : new int[] {Integer.MIN_VALUE, -1, 0, MAX_LIMIT + 1, Integer.MAX_VALUE}) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> permits(wrong))
                    .withMessageStartingWith("a limit is from 1 to 46340, but this is " + wrong + ". ");
        }
    }

    @Test
    void everyLimitIsRecognizedByItsPermits() {
        assertThat(limitsThatViolate(each -> limit(permits(each), CAPACITY).equals(OptionalInt.of(each))))
                .isEmpty();
    }

    @Test
    void otherPermitsAreNoLimit() {
        assertThat(limit(1, 10)).isEmpty();
        assertThat(limit(permits(10), Integer.MAX_VALUE)).isEmpty();
        for (int other : new int[] {0, 1, permits(10) - 1, permits(10) + 1, Integer.MAX_VALUE}) {
            assertThat(limit(other, CAPACITY)).isEmpty();
        }
    }

    @Test
    void messagesNameTheLimitInsteadOfItsPermits() {
        try (LockClient client = LockClient.connect("local:limit-shares")) {
            DistributedLock twenty = client.limit("api", 20);
            assertThat(twenty).hasToString("Lock[api, limit 20]");
            Lock outer = twenty.asReentrantLock();
            outer.lock();
            try {
                assertThatIllegalStateException()
                        .isThrownBy(client.limit("api", 10).asReentrantLock()::lock)
                        .withMessageStartingWith(
                                "the caller holds 'api' with a limit of 20, so its request with a limit of 10");
            } finally {
                outer.unlock();
            }
        }
    }
}
