package io.claviger.dynamodb.locks;

import static io.claviger.dynamodb.locks.VirtualTimeFixture.done;
import static io.claviger.dynamodb.locks.VirtualTimeFixture.take;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Holder;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.items.LynkItemLayout;
import io.claviger.dynamodb.locks.ScriptedTable.Accident;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The list of holders, in the layouts that keep the tokens in a separate item. All clients have the same label. */
@SuppressWarnings("MemberName")
@ParameterizedClass
@EnumSource(names = {"LYNK", "DYNALOCK"})
class HolderTokensTest {
    private static final String LABEL = "host";

    private final DynamoLayout layout;
    private final InMemoryContractBackend space;
    private final ScriptedTable tableOfNext;
    private final ScriptedTable tableOfObserver;
    private final LockClient first;
    private final LockClient next;
    private final LockClient observer;

    HolderTokensTest(DynamoLayout layout) {
        this.layout = layout;
        space = new InMemoryContractBackend(layout);
        tableOfNext = new ScriptedTable(space.items);
        tableOfObserver = new ScriptedTable(space.items);
        first = LockClient.over(space.backend(LABEL));
        next = LockClient.over(space.backend(LABEL, tableOfNext));
        observer = LockClient.over(space.backend(LABEL, tableOfObserver));
    }

    @AfterEach
    void close() {
        List.of(first, next, observer).forEach(LockClient::close);
        space.close();
    }

    @Test
    void S2_holderIsListedOnlyAfterItHasDrawnItsToken() {
        take(first, "x").release();
        tableOfNext.expect(Accident.NONE, Accident.THROTTLED);
        CompletableFuture<Lease> drawing = next.lock("x").acquireAsync();
        assertThat(drawing).isNotDone();
        assertThat(holders()).isEmpty();
        assertThat(holders())
                .extracting(Holder::token)
                .containsExactly(done(drawing).token());
    }

    @Test
    void S2_adopterIsListedOnlyAfterItHasDrawnItsToken() {
        Lease parked = take(first, "x");
        String text = parked.handOff(Duration.ofMinutes(1));
        assertThat(holders()).extracting(Holder::token).containsExactly(parked.token());
        tableOfNext.expect(Accident.NONE, Accident.THROTTLED);
        CompletableFuture<Lease> drawing = next.adoptAsync(text);
        assertThat(drawing).isNotDone();
        assertThat(holders()).isEmpty();
        assertThat(holders())
                .extracting(Holder::token)
                .containsExactly(done(drawing).token());
    }

    @Test
    void S2_drawWithoutAnAnswerCountsOnce() {
        tableOfNext.expect(Accident.NONE, Accident.DONE_UNANSWERED);
        CompletableFuture<Lease> drawing = next.lock("x").acquireAsync();
        assertThat(drawing).isNotDone();
        assertThat(holders())
                .extracting(Holder::token)
                .containsExactly(done(drawing).token());
    }

    @Test
    void S2_lateCopyOfTheHoldersDrawHasNoEffect() {
        Lease lease = take(next, "x");
        ConditionalItemWrite draw = tableOfNext.writes.get(1);
        assertThat(space.items.write(draw, true)).isInstanceOf(DynamoOutcome.ConditionFailed.class);
        assertThat(holders()).extracting(Holder::token).containsExactly(lease.token());
    }

    @ParameterizedTest
    @CsvSource({"1, false, false", "1, true, false", "1, true, true", "2, false, false", "2, true, false"})
    void S2_lockThatPassesOnBetweenTheReadsMixesNoTokens(int read, boolean firstRenews, boolean nextRenews) {
        List<Holder> real = new ArrayList<>();
        Lease lease = hold(first, "A", firstRenews, real);
        tableOfObserver.afterRead(read, () -> {
            lease.release();
            hold(next, "B", nextRenews, real);
        });
        assertThat(holders()).isSubsetOf(real);
        assertThat(real).hasSize(2);
        assertThat(holders()).containsExactly(real.get(1));
    }

    @Test
    void S2_renewalBetweenTheReadsDoesNotHideTheHolder() {
        Lease lease = take(first, "x");
        for (int read = 1; read <= 3; read++) {
            tableOfObserver.reset();
            tableOfObserver.afterRead(read, lease::renewAsync);
            assertThat(holders()).extracting(Holder::token).containsExactly(lease.token());
        }
    }

    @Test
    void holderThatDrawsNoTokenIsListedWithTheNewest() {
        Lease earlier = take(first, "x");
        earlier.release();
        LockItemLayout withoutTokens = layout == DynamoLayout.LYNK
                ? new LynkItemLayout(space.time, false)
                : new DynalockItemLayout(space.time, false);
        InMemoryContractBackend other = new InMemoryContractBackend(time -> withoutTokens);
        try (LockClient client = LockClient.over(other.backend("other", new ScriptedTable(space.items)))) {
            take(client, "x");
            assertThat(holders()).containsExactly(new Holder(earlier.token(), 1, Optional.empty(), "other"));
        }
    }

    private static Lease hold(LockClient client, String actor, boolean renews, List<Holder> real) {
        Lease lease = take(client, "x", LockOptions.DEFAULT.withActor(actor));
        if (renews) {
            lease.renew();
        }
        real.add(new Holder(lease.token(), 1, Optional.of(actor), LABEL));
        return lease;
    }

    /** Asks for the holders, and then lets enough time pass for the retry of a draw. */
    private List<Holder> holders() {
        CompletableFuture<List<Holder>> holders = observer.holdersAsync("x");
        space.advance(Duration.ofSeconds(2));
        return done(holders);
    }
}
