package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.server.ForwardingSequencer;
import io.claviger.server.http.route.HttpLimits;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.InMemorySequencer;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests requests whose outcome the engine reports late or never. */
@Tag("full") // waits for the engine's time limit
class RestOutcomeE2eTest {
    /** Applies all commands, but holds back the replies for the lock {@code mute} until the test allows them. */
    private static final class MuteEngine extends ForwardingSequencer {
        private final EventExecutor executor;
        private final CompletableFuture<?> allowed;

        MuteEngine(EventExecutor executor, CompletableFuture<?> allowed) {
            super(new InMemorySequencer(executor));
            this.executor = executor;
            this.allowed = allowed;
        }

        @Override
        public CompletionStage<Event.Reply> submit(Command command) {
            CompletionStage<Event.Reply> applied = super.submit(command);
            boolean mute =
                    command instanceof Command.Acquire acquire && acquire.name().equals("mute");
            return mute ? allowed.thenCombineAsync(applied, (yes, reply) -> reply, executor) : applied;
        }
    }

    private static void assertPerhaps(HttpResponse<String> response) {
        assertThat(response.statusCode()).isEqualTo(503);
        JsonObject json = RestClient.json(response);
        assertThat(json.get("code").getAsInt()).isEqualTo(14);
        assertThat(json.get("message").getAsString()).contains("perhaps", "The session has ended");
        assertThat(response.headers().allValues("set-cookie")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUnknownOutcomeEndsTheSession_whichReleasesAll(boolean fails) throws IOException {
        CompletableFuture<Boolean> response = new CompletableFuture<>();
        if (fails) {
            response.completeExceptionally(new IllegalStateException("unknown"));
        }
        try (StandaloneHttpFront front =
                new StandaloneHttpFront(executor -> new MuteEngine(executor, response), false).open()) {
            RestClient client = front.session();
            client.lock("first");
            long begin = System.nanoTime();
            assertPerhaps(client.post("/v1/lock", "{\"name\":\"mute\"}"));
            if (!fails) {
                assertThat(System.nanoTime() - begin).isGreaterThanOrEqualTo(seconds(3));
                assertThat(HttpLimits.ENGINE_TIMEOUT).hasSeconds(3);
            }
            assertThat(client.post("/v1/lock", "{\"name\":\"first\"}").statusCode())
                    .isEqualTo(401);
            RestClient next = front.session();
            assertThat(next.lock("first")).isNotEmpty();
            assertThat(RestClient.errorCode(next.unlock("mute", "x"))).isEqualTo("LockDoesNotExist");
        }
    }

    @Test
    void aRequestGetsItsResponseWhileTheEnginesThreadHangs() throws IOException {
        CompletableFuture<EventExecutor> thread = new CompletableFuture<>();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        Function<EventExecutor, CommandSequencer> engine = executor -> {
            thread.complete(executor);
            return new InMemorySequencer(executor);
        };
        try (StandaloneHttpFront front = new StandaloneHttpFront(engine, false).open()) {
            RestClient client = front.session();
            thread.join().execute(resumed::join);
            try {
                assertPerhaps(client.post("/v1/lock", "{\"name\":\"late\"}"));
            } finally {
                resumed.complete(true);
            }
            assertThat(front.session().lock("late")).isNotEmpty();
        }
    }

    private static long seconds(int seconds) {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    @Test
    void aLockWithAnUnknownOutcomeIsGivenBack_whileOthersOutliveTheirSession() throws IOException {
        CompletableFuture<Boolean> never = new CompletableFuture<>();
        try (StandaloneHttpFront front =
                new StandaloneHttpFront(executor -> new MuteEngine(executor, never), true).open()) {
            RestClient client = front.session();
            String key = client.lock("kept");
            assertPerhaps(client.post("/v1/lock", "{\"name\":\"mute\"}"));
            RestClient next = front.session();
            await("the lock to be given back")
                    .until(() -> RestClient.errorCode(next.unlock("mute", "x")).equals("LockDoesNotExist"));
            assertThat(next.unlock("kept", key).get("unlocked").getAsBoolean()).isTrue();
        }
    }
}
