package io.claviger.server.http.ldlm;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.OwnerKey;
import io.claviger.fixtures.server.Identities;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.server.LdlmConfig;
import io.claviger.server.access.Caller;
import io.claviger.server.access.ReloadingAccessFile;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.http.route.ApiResponse;
import io.claviger.server.http.route.HttpLimits;
import io.claviger.server.ldlm.LdlmSessionRegistry;
import io.claviger.server.sequencer.BulkOwnerKeyGenerator;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.InMemorySequencer;
import io.claviger.server.sequencer.SessionIdGenerator;
import io.claviger.server.sequencer.StateMachineLoop;
import io.netty.util.concurrent.DefaultEventExecutor;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the expiry of REST sessions without a real clock. */
class LdlmRestSessionTest {
    private static final long IDLE = 100;

    private final DefaultEventExecutor executor = new DefaultEventExecutor();
    private final StateMachineLoop loop = new StateMachineLoop(executor);

    /** The engine learns of a session with its first request. These tests send none. */
    private final LdlmSessionRegistry ldlm = new LdlmSessionRegistry(
            new AuthorizationGate(unused(), new LockEventHistory()),
            loop,
            () -> 1,
            () -> new OwnerKey(1, 1),
            LdlmConfig.DEFAULT);

    private final LdlmRestSession session = new LdlmRestSession(
            "id", Caller.UNRESTRICTED, ldlm.newSession(Caller.UNRESTRICTED, "test", "", () -> {}), IDLE, 0);

    @AfterEach
    void stop() {
        executor.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(5_000);
    }

    private static CommandSequencer unused() {
        return (CommandSequencer) Proxy.newProxyInstance(
                CommandSequencer.class.getClassLoader(),
                new Class<?>[] {CommandSequencer.class},
                (proxy, method, arguments) -> {
                    throw new AssertionError("not to be asked: " + method);
                });
    }

    @Test
    void anUnusedSessionRunsOutAfterTheIdleTime() {
        assertThat(session.endIfExpired(99)).isFalse();
        assertThat(session.isEnded()).isFalse();
        assertThat(session.endIfExpired(100)).isTrue();
        assertThat(session.isEnded()).isTrue();
        assertThat(session.begin()).isFalse();
        assertThat(session.end()).isFalse();
    }

    @Test
    void theIdleTimeBeginsWhenTheLastRequestIsOver() {
        assertThat(session.begin()).isTrue();
        assertThat(session.begin()).isTrue();
        session.finish(50);
        assertThat(session.endIfExpired(400)).isFalse();
        session.finish(500);
        assertThat(session.endIfExpired(599)).isFalse();
        assertThat(session.endIfExpired(600)).isTrue();
    }

    @Test
    void aSessionEndsOnce() {
        assertThat(session.end()).isTrue();
        assertThat(session.end()).isFalse();
        assertThat(session.endIfExpired(1_000)).isFalse();
    }

    @Test
    void ifThereAreTooManyANewSessionReplacesTheOneWithoutLocksThatWasUnusedLongest() {
        CommandSequencer sequencer = new InMemorySequencer(executor);
        AtomicLong ids = new AtomicLong();
        LdlmSessionRegistry working = new LdlmSessionRegistry(
                new AuthorizationGate(sequencer, new LockEventHistory()),
                loop,
                ids::incrementAndGet,
                () -> new OwnerKey(1, ids.get()),
                LdlmConfig.DEFAULT);
        LdlmRestSessionRegistry sessions = new LdlmRestSessionRegistry(loop, working, Duration.ofMinutes(10));
        List<LdlmRestSession> first =
                Stream.generate(() -> created(sessions)).limit(3).toList();
        lock(sessions, first.get(0));
        for (int i = first.size(); i < HttpLimits.MAX_SESSIONS; i++) {
            created(sessions);
        }
        assertThat(sessions.find(Caller.UNRESTRICTED, first.get(1).id())).isNotNull();

        created(sessions);

        assertThat(first).extracting(LdlmRestSession::isEnded).containsExactly(false, false, true);
        sequencer.close();
    }

    @Test
    void A6_anIdentityThatNeverEndsItsSessionsReplacesItsOwn(@TempDir Path folder) throws Exception {
        ReloadingAccessFile access = ReloadingAccessFile.open(
                Files.writeString(
                        folder.resolve("access.yaml"), Identities.identity("billing") + Identities.identity("hr")),
                false);
        try (CommandSequencer sequencer = new InMemorySequencer(executor)) {
            LdlmRestSessionRegistry sessions = new LdlmRestSessionRegistry(
                    loop,
                    new LdlmSessionRegistry(
                            new AuthorizationGate(sequencer, new LockEventHistory()),
                            loop,
                            new SessionIdGenerator()::next,
                            new BulkOwnerKeyGenerator()::next,
                            LdlmConfig.DEFAULT),
                    Duration.ofMinutes(10));
            Function<String, LdlmRestSession> create = name -> sessions.create(
                            Caller.of(access, rules -> rules.byName(name)).orElseThrow(), "192.0.2.1")
                    .toCompletableFuture()
                    .join()
                    .orElseThrow();
            LdlmRestSession ofHr = create.apply("hr");
            LdlmRestSession ofBilling = create.apply("billing");
            for (int i = 0; i < HttpLimits.MAX_SESSIONS * 9 / 10; i++) {
                assertThat(create.apply("billing").identity()).isEqualTo("billing");
            }
            assertThat(List.of(ofBilling, ofHr, create.apply("hr")))
                    .extracting(LdlmRestSession::isEnded)
                    .containsExactly(true, false, false);
        }
    }

    private static LdlmRestSession created(LdlmRestSessionRegistry sessions) {
        return sessions.create(Caller.UNRESTRICTED, "test")
                .toCompletableFuture()
                .join()
                .orElseThrow();
    }

    private void lock(LdlmRestSessionRegistry sessions, LdlmRestSession owner) {
        var submitted = sessions.<LockResponse>start(owner, (ldlmSession, reply) -> {
            ldlmSession.tryLock(TryLockRequest.newBuilder().setName("a").build(), reply);
            return () -> {};
        });
        ApiResponse response = sessions.toResponse(owner, submitted, LdlmJsonFormatter::of, executor)
                .join();
        assertThat(response.body()).contains("\"locked\":true");
    }
}
