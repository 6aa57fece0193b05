package io.claviger.server.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.server.ForwardingSequencer;
import io.claviger.server.ServerConfig;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.InMemorySequencer;
import io.claviger.server.sequencer.SessionIdGenerator;
import io.claviger.server.sequencer.StateMachineLoop;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a client in session mode that sends faster than the disk writes, and its waits in virtual time. */
class WaitingLinesTest {
    private final EmbeddedChannel channel = new EmbeddedChannel() {
        @Override
        protected SocketAddress remoteAddress0() {
            return new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
        }
    };
    private final InMemorySequencer sequencer = new InMemorySequencer(channel.eventLoop(), () -> 0);
    private final ArrayDeque<Runnable> disk = new ArrayDeque<>();
    private final CommandSequencer slow = new ForwardingSequencer(sequencer) {
        @Override
        public CompletionStage<Event.Reply> submit(Command command) {
            return CompletableFuture.completedFuture(command).thenComposeAsync(sequencer::submit, disk::add);
        }
    };

    @BeforeEach
    void connect() {
        channel.freezeTime();
        TextFront front = new TextFront(
                ServerConfig.builder().build(),
                ConnectionSecurityGuard.none(),
                new AuthorizationGate(slow, new LockEventHistory()),
                new SessionIdGenerator(),
                () -> {},
                null,
                new StateMachineLoop(channel.eventLoop()));
        channel.pipeline().addLast(new TextConnection(front, new EventLoopScratch(), channel));
        channel.pipeline().fireChannelActive();
        send(".session\n");
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
        sequencer.close();
    }

    private void send(String lines) {
        channel.writeInbound(Unpooled.copiedBuffer(lines, StandardCharsets.US_ASCII));
    }

    /** Lets the disk write everything, and returns the answers. */
    private List<String> answers() {
        while (!disk.isEmpty()) {
            disk.remove().run();
            channel.runPendingTasks();
        }
        StringBuilder text = new StringBuilder();
        for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
            text.append(part.toString(StandardCharsets.US_ASCII));
            part.release();
        }
        return text.toString().lines().filter(line -> !line.equals("session")).toList();
    }

    @Test
    void longNamesStopTheReading_untilTheyAreAnswered() {
        send(IntStream.range(0, 30)
                .mapToObj(i -> "lock,id:" + i + ",name:" + i + "n".repeat(60_000) + "\n")
                .collect(Collectors.joining()));
        assertThat(disk).hasSizeBetween(2, 12);
        assertThat(channel.config().isAutoRead()).isFalse();
        assertThat(answers()).hasSize(30).allMatch(line -> line.startsWith("ok,"));
        assertThat(channel.config().isAutoRead()).isTrue();
    }

    @Test
    void answersThatWaitBehindACommandStopTheReading() {
        send("lock,id:1,name:a\n" + ".ping,id:2\n".repeat(20_000));
        assertThat(channel.config().isAutoRead()).isFalse();
        assertThat(answers()).hasSize(20_001).endsWith("pong,id:2");
    }

    @Test
    void L5_waitsEndOnTime() {
        send("lock,id:0,name:a\nlock,id:1,name:a,wait:1\nlock,id:2,name:a,wait:0.3\n");
        assertThat(answers()).singleElement().asString().startsWith("ok,id:0,");
        assertThat(answersAfter(299)).isEmpty();
        assertThat(answersAfter(1)).containsExactly("not-granted,id:2");
        assertThat(answersAfter(699)).isEmpty();
        assertThat(answersAfter(1)).containsExactly("not-granted,id:1");
    }

    private List<String> answersAfter(long millis) {
        channel.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
        channel.runPendingTasks();
        return answers();
    }
}
