package io.claviger.dynamodb.sdk;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.DynamoOutcome.WriteEffect;
import io.claviger.test.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

@SuppressWarnings("MemberName")
class HedgedRequestSenderTest {
    private static final DynamoOutcome DONE = new DynamoOutcome.Success(Optional.empty(), 0);
    private static final DynamoOutcome REFUSED = new DynamoOutcome.ConditionFailed(Optional.empty(), false, 0);
    private static final DynamoOutcome.Failed THROTTLED = new DynamoOutcome.Failed(WriteEffect.NOT_DONE, "throttled");

    private final VirtualTime time = new VirtualTime();
    private final HedgedRequestSender hedging = new HedgedRequestSender(time, Runnable::run);
    private final List<CompletableFuture<DynamoOutcome>> sent = new ArrayList<>();

    private CompletableFuture<DynamoOutcome> call() {
        return hedging.call(Duration.ofSeconds(10).toNanos(), timeout -> {
            sent.add(new CompletableFuture<>());
            return sent.get(sent.size() - 1);
        });
    }

    /** Returns a call of which two copies are under way. */
    private CompletableFuture<DynamoOutcome> callTwice() {
        CompletableFuture<DynamoOutcome> call = call();
        time.advance(Duration.ofSeconds(1));
        assertThat(sent).hasSize(2);
        return call;
    }

    @Test
    void aLostRequestCostsASecond_andItsConnectionIsFreed() {
        CompletableFuture<DynamoOutcome> call = callTwice();
        sent.get(1).complete(DONE);
        assertThat(call).isCompletedWithValue(DONE);
        assertThat(sent.get(0)).isCancelled();
    }

    @Test
    void K4_anErrorWhileARequestIsSentOrReadEndsItsCall_withAnUnknownEffect() {
        CompletableFuture<DynamoOutcome> read = call();
        sent.get(0).completeExceptionally(new NoSuchMethodError("of the SDK"));
        CompletableFuture<DynamoOutcome> unsent =
                hedging.call(Duration.ofSeconds(10).toNanos(), timeout -> {
                    throw new NoSuchMethodError("of the SDK");
                });
        assertThat(List.of(read, unsent))
                .allSatisfy(call -> assertThat(call.getNow(DONE))
                        .isInstanceOfSatisfying(DynamoOutcome.Failed.class, failed -> {
                            assertThat(failed.effect()).isEqualTo(WriteEffect.PERHAPS_DONE);
                            assertThat(failed.message()).contains("NoSuchMethodError: of the SDK");
                        }));
    }

    @Test
    void aSlowAnswerCounts_evenIfItsCopyHasFailed() {
        CompletableFuture<DynamoOutcome> call = callTwice();
        sent.get(1).complete(THROTTLED);
        time.advance(Duration.ofSeconds(8));
        sent.get(0).complete(DONE);
        assertThat(call).isCompletedWithValue(DONE);
    }

    @Test
    void S9_aRefusalWaitsForALaterCopy_whichMayHaveBeenGranted() {
        CompletableFuture<DynamoOutcome> call = callTwice();
        sent.get(0).complete(REFUSED);
        time.advance(Duration.ofSeconds(5));
        assertThat(sent).hasSize(2);
        sent.get(1).complete(DONE);
        assertThat(call).isCompletedWithValue(DONE);
    }

    @Test
    void S8_aRefusalOfACopySaysThatTheWriteWasRepeated() {
        CompletableFuture<DynamoOutcome> call = callTwice();
        sent.get(1).complete(REFUSED);
        assertThat(call).isCompletedWithValue(new DynamoOutcome.ConditionFailed(Optional.empty(), true, 0));
    }

    @Test
    void K4_aDenialEndsTheCallAtOnce_butTheUnansweredCopyMayTakeEffect() {
        DynamoOutcome.Failed denied = new DynamoOutcome.Failed(WriteEffect.HOPELESS, "denied");
        CompletableFuture<DynamoOutcome> call = callTwice();
        sent.get(1).complete(denied);
        assertThat(call).isCompletedWithValue(denied.perhapsDone());
    }

    @Test
    void K4_aTimeoutDoesNotHideTheResponseToAnotherCopy() {
        CompletableFuture<DynamoOutcome> call = callTwice();
        sent.get(1).complete(THROTTLED);
        sent.get(0).complete(new DynamoOutcome.Failed(WriteEffect.PERHAPS_DONE, "timed out"));
        assertThat(call).isCompletedWithValue(THROTTLED.perhapsDone());
    }

    @Test
    void L6_copiesTakeFewConnections_andReturnThem() {
        int calls = 40;
        for (int i = 0; i < calls; i++) {
            call();
        }
        time.advance(Duration.ofSeconds(2));
        assertThat(sent).hasSize(calls + HedgedRequestSender.MAX_COPIES);

        sent.get(calls).complete(THROTTLED);
        time.advance(Duration.ofSeconds(1));
        assertThat(sent).hasSize(calls + HedgedRequestSender.MAX_COPIES + 1);
    }
}
