package io.claviger.server.http;

import io.claviger.server.LdlmConfig;
import io.claviger.server.ServerConfig;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.ldlm.LdlmSessionRegistry;
import io.claviger.server.limits.Backlog;
import io.claviger.server.requests.LockRequestService;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.server.sequencer.BulkOwnerKeyGenerator;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.StateMachineLoop;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.channels.ServerSocketChannel;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** An HTTP front without a server around it, for tests that replace its engine or its listener. */
final class StandaloneHttpFront implements AutoCloseable {
    private final EventExecutor executor = new DefaultEventExecutor();
    private final ConnectionSecurityGuard guard = ConnectionSecurityGuard.none();
    private final HttpFront front;

    StandaloneHttpFront(Function<EventExecutor, CommandSequencer> engine, boolean keepOnDisconnect) {
        ServerConfig config = ServerConfig.builder()
                .ldlm(LdlmConfig.DEFAULT.withKeepOnDisconnect(keepOnDisconnect))
                .console(false)
                .build();
        LdlmSessionRegistry ldlm = new LdlmSessionRegistry(
                new AuthorizationGate(engine.apply(executor), new LockEventHistory()),
                new StateMachineLoop(executor),
                new AtomicLong()::incrementAndGet,
                new BulkOwnerKeyGenerator()::next,
                LdlmConfig.DEFAULT.withKeepOnDisconnect(keepOnDisconnect));
        LockRequestService requests =
                new LockRequestService(ldlm.gate(), new StateMachineLoop(executor), guard.memory());
        front = new HttpFront(config, guard, ldlm.gate(), executor, ldlm, requests, Optional.empty());
        front.prepare();
    }

    StandaloneHttpFront open() throws IOException {
        front.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return this;
    }

    StandaloneHttpFront open(ServerSocketChannel listener) throws IOException {
        front.open(listener);
        return this;
    }

    InetSocketAddress address() {
        return front.address();
    }

    Backlog backlog() {
        return guard.backlog();
    }

    RestClient session() {
        RestClient client =
                new RestClient(URI.create("http://127.0.0.1:" + address().getPort()));
        client.open();
        return client;
    }

    @Override
    public void close() {
        front.close(2_000);
        executor.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(5_000);
    }
}
