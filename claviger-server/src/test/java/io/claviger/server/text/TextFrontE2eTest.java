package io.claviger.server.text;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.OwnerKey;
import io.claviger.fixtures.RawSocket;
import io.claviger.server.ForwardingSequencer;
import io.claviger.server.ServerConfig;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.InMemorySequencer;
import io.claviger.server.sequencer.SessionIdGenerator;
import io.claviger.server.sequencer.StateMachineLoop;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the text front with the JDK's selector and a slow, asynchronous sequencer: revocations, and withdrawals that
 * are applied late.
 */
class TextFrontE2eTest {
    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(2, NioIoHandler.newFactory());
    private final SlowSequencer sequencer = new SlowSequencer(new InMemorySequencer(loops.next()));
    private final TextFront front = new TextFront(
            ServerConfig.builder().build(),
            ConnectionSecurityGuard.none(),
            new AuthorizationGate(sequencer, new LockEventHistory()),
            new SessionIdGenerator(),
            () -> {},
            null,
            new StateMachineLoop(ImmediateEventExecutor.INSTANCE));

    @BeforeEach
    void open() throws IOException {
        front.open(
                new ServerBootstrap().group(loops).channel(NioServerSocketChannel.class),
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    }

    @AfterEach
    void close() {
        front.close(2_000);
        sequencer.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    @Test
    void aRevokedHolderIsToldAndItsEndConfirms() {
        try (RawSocket told = connect();
                RawSocket plain = connect()) {
            String token = told.ask("lock,name:a,info:1").replaceAll("ok,token:(\\d+),.*", "$1");
            revoke("a");
            assertThat(told.rest()).isEqualTo("lost,name:a,token:" + token + ",reason:revoked\n");
            await().until(() -> claims() == 0);
            assertThat(plain.ask("lock,name:b")).isEqualTo("ok");
            revoke("b");
            assertThat(plain.rest()).isEmpty();
            await().until(() -> claims() == 0);
        }
    }

    @Test
    void aRevokedSessionLockIsToldAndReleased() {
        try (RawSocket session = connect();
                RawSocket waiter = connect()) {
            assertThat(session.ask(".session")).isEqualTo("session");
            String token = session.ask("lock,name:a,id:1").replaceAll(".*token:(\\d+),.*", "$1");
            waiter.send("lock,name:a,wait:30\n");
            await("the waiter").until(() -> claims() == 2);
            revoke("a");
            assertThat(session.line()).isEqualTo("lost,name:a,token:" + token + ",reason:revoked");
            assertThat(waiter.line()).isEqualTo("ok");
            assertThat(session.ask(".ping,id:2")).isEqualTo("pong,id:2");
        }
    }

    @Test
    @Tag("full") // waits for the time limit
    void L5_aWithdrawalThatDoesNotApplyIsNoHang() {
        try (RawSocket holder = connect();
                RawSocket session = connect();
                RawSocket waiter = connect()) {
            assertThat(holder.ask("lock,name:a")).isEqualTo("ok");
            assertThat(session.ask(".session")).isEqualTo("session");
            sequencer.holdWithdrawals = true;
            session.send("lock,name:a,wait:0.1,id:1\nlock,name:a,wait:60,id:2\ncancel,id:2\n");
            assertThat(waiter.send("lock,name:a,wait:0.1\n").rest()).isEqualTo("err,outcome unknown\n");
            assertThat(session.rest()).isEqualTo("err,outcome unknown\n");
        }
        await().until(() -> claims() == 0);
    }

    @Test
    void aSequencerThatIsClosedEndsConnections() {
        try (RawSocket wire = connect()) {
            sequencer.close();
            assertThat(wire.send("lock,name:a\n").rest()).isEqualTo("err,outcome unknown\n");
        }
    }

    private RawSocket connect() {
        return new RawSocket(front.address());
    }

    private void revoke(String name) {
        Command command = new Command.Revoke(name, Optional.<OwnerKey>empty(), Command.Urgency.WHEN_SAFE);
        assertThat(sequencer.submit(command).toCompletableFuture().join()).isEqualTo(new Event.Revoked(name, 1));
    }

    private int claims() {
        return sequencer.query(LockMachine::claimCount).toCompletableFuture().join();
    }

    /** Passes all commands on, but holds back withdrawals while the test wants that. */
    private static final class SlowSequencer extends ForwardingSequencer {
        private volatile boolean holdWithdrawals;

        SlowSequencer(CommandSequencer inner) {
            super(inner);
        }

        @Override
        public CompletionStage<Event.Reply> submit(Command command) {
            return holdWithdrawals && command instanceof Command.Withdraw
                    ? new CompletableFuture<>()
                    : super.submit(command);
        }
    }
}
