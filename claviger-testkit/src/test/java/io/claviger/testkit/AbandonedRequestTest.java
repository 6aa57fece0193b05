package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.MultiLock;
import io.claviger.election.LeaderElection;
import io.claviger.engine.LockView;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests each way in which a caller can end the future of a request, with each kind of request. */
class AbandonedRequestTest {
    private final LocalContract locks = new LocalContract();
    private final LockClient client = locks.open();
    private final LockClient other = locks.open();
    private final Lease holder = other.lock("b").tryAcquire().orElseThrow();

    @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
    enum Request {
        LOCK(client -> client.lock("b").acquireAsync()),
        LIMITED(client -> client.lock("b").acquireAsync(Duration.ofDays(1))),
        MULTI(client -> MultiLock.of(client.lock("a"), client.lock("b")).acquireAsync()),
        CAMPAIGN(client -> LeaderElection.of(client, "b", "A").campaignAsync());

        private final Function<LockClient, CompletableFuture<?>> send;

        Request(Function<LockClient, CompletableFuture<?>> send) {
            this.send = send;
        }
    }

    @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
    enum End {
        CANCEL(future -> future.cancel(true)),
        TIME_OUT(future -> future.completeExceptionally(new TimeoutException())),
        COMPLETE(future -> future.complete(null));

        private final Consumer<CompletableFuture<?>> action;

        End(Consumer<CompletableFuture<?>> action) {
            this.action = action;
        }
    }

    static Stream<Arguments> cases() {
        return Arrays.stream(Request.values())
                .flatMap(request -> Arrays.stream(End.values()).map(end -> Arguments.of(request, end)));
    }

    @ParameterizedTest
    @MethodSource("cases")
    void S9_endingTheFutureWithdrawsTheRequest(Request request, End end) {
        end.action.accept(request.send.apply(client));
        assertThat(other.holders("a")).isEmpty();
        LockView lock =
                locks.space.query(machine -> machine.locks("b", "", 1, 1).get(0));
        assertThat(lock.waiters()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("cases")
    void S9_aGrantThatNoStageCanReceiveIsGivenBack(Request request, End end) {
        CompletableFuture<?> asked = request.send.apply(client);
        end.action.accept(asked.thenApply(Function.identity()));
        holder.close();
        assertThat(other.holders("a")).isEmpty();
        assertThat(other.holders("b")).isEmpty();
        assertThat(asked).isCancelled();
    }

    @Test
    void anotherStageStillGetsTheGrant() {
        assertGranted(asked -> asked.thenApply(Function.identity()));
    }

    @Test
    void allOfStillGetsTheGrant() {
        assertGranted(CompletableFuture::allOf);
    }

    @Test
    void aCancelledCopyLeavesTheRequestAlone() {
        assertGranted(asked -> asked.copy().cancel(true));
    }

    private void assertGranted(Consumer<CompletableFuture<Lease>> use) {
        CompletableFuture<Lease> asked = client.lock("b").acquireAsync();
        asked.thenAccept(Lease::close).cancel(true);
        use.accept(asked);
        holder.close();
        assertThat(asked.join().isValid()).isTrue();
    }

    @Test
    void aFailedMultiLockIsFreeBeforeTheStagesOfItsCaller() {
        CompletableFuture<Boolean> free = MultiLock.of(client.lock("a"), client.lock("b"), client.lock("c"))
                .acquireAsync()
                .handle((leases, failure) ->
                        failure != null && other.holders("a").isEmpty());
        assertThat(other.semaphore("c", 2).tryAcquire()).isPresent();
        holder.close();
        assertThat(free).isCompletedWithValue(true);
    }
}
