package io.claviger.server.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.server.ForwardingSequencer;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.admin.ServerStatus;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.limits.ConnectionLimiter;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.InMemorySequencer;
import io.claviger.server.sequencer.StateMachineLoop;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests what a native client can make the server keep. */
class NativeMemoryTest {
    private static final long TTL = 600_000_000_000L;

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final InMemorySequencer sequencer = new InMemorySequencer(channel.eventLoop(), () -> 0);
    private final AtomicLong counter = new AtomicLong();
    private final ArrayDeque<Runnable> disk = new ArrayDeque<>();

    /** Answers writes only when the test runs the tasks of the disk. */
    private final CommandSequencer slow = new ForwardingSequencer(sequencer) {
        @Override
        public CompletionStage<Event.Reply> submit(Command command) {
            return command instanceof Command.PutRecord
                    ? CompletableFuture.completedFuture(command).thenComposeAsync(sequencer::submit, disk::add)
                    : super.submit(command);
        }
    };

    @AfterEach
    void close() {
        sequencer.close();
        channel.finishAndReleaseAll();
    }

    private NativeSessionRegistry sessions(CommandSequencer through) {
        return new NativeSessionRegistry(
                new AuthorizationGate(through, new LockEventHistory()),
                counter::incrementAndGet,
                () -> new OwnerKey(-1, counter.incrementAndGet()),
                channel.eventLoop(),
                new ServerStatus("1", "volatile", 0, List.of(), new LockEventHistory(), ClusterControl.NONE));
    }

    private static Request put(long sequence, int bytes) {
        return FakeClient.apply(
                sequence,
                new Command.PutRecord(
                        Origin.NONE, "key", Bytes.copyOf(new byte[bytes]), 0, Command.ANY_VERSION, Optional.empty()));
    }

    private static Request[] withdrawals(long first, long last) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(sequence -> FakeClient.withdraw(sequence, sequence))
                .toArray(Request[]::new);
    }

    /** Opens a session on the channel. */
    private void connect(CommandSequencer through) {
        channel.pipeline()
                .addLast(new NativeConnection(
                        sessions(through),
                        new StateMachineLoop(channel.eventLoop()),
                        ConnectionSecurityGuard.none(),
                        channel,
                        new ConnectionLimiter(1, false).tryAdmit(null, () -> {}).orElseThrow()));
        channel.writeInbound(
                Unpooled.wrappedBuffer(new byte[] {(byte) NativeProtocol.FIRST_BYTE, NativeProtocol.VERSION}));
        send(1, new Request.Open("", TTL, "test"));
    }

    private void send(long number, Request request) {
        ByteWriter out = new ByteWriter();
        int begin = ClientFrame.begin(number, 0, out);
        ClientFrame.write(request, out);
        ClientFrame.end(begin, out);
        channel.writeInbound(Unpooled.wrappedBuffer(out.toByteArray()));
        channel.runPendingTasks();
    }

    private List<Long> answeredSequences() {
        List<Long> sequences = new ArrayList<>();
        for (ByteBuf frame = channel.readOutbound(); frame != null; frame = channel.readOutbound()) {
            if (frame.isReadable()) {
                ServerFrame.read(
                                new ByteReader(frame.skipBytes(NativeProtocol.LENGTH_BYTES)
                                        .nioBuffer()),
                                0)
                        .responses()
                        .forEach(response -> sequences.add(response.sequence()));
            }
            frame.release();
        }
        return sequences;
    }

    @Test
    void anAnswerAboveTheWaterMarkIsSentOnce() {
        connect(sequencer);
        send(2, put(1, 70_000));
        send(3, new Request.ReadRecord(2, "key", true));
        send(4, new Request.ReadRecord(3, "key", true));
        assertThat(answeredSequences()).containsExactly(0L, 1L, 2L, 3L);
    }

    @Test
    void theServerStopsReadingLargeWrites_untilTheDiskHasTakenThem() {
        AtomicInteger reads = new AtomicInteger();
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void read(ChannelHandlerContext context) {
                reads.incrementAndGet();
            }
        });
        connect(slow);
        send(2, put(1, 380_000));
        send(3, put(2, 380_000));
        reads.set(0);
        send(4, put(3, 380_000));
        assertThat(disk).hasSize(2);
        assertThat(reads).hasValue(0);
        while (!disk.isEmpty()) {
            disk.remove().run();
        }
        channel.runPendingTasks();
        assertThat(answeredSequences()).containsExactly(0L, 1L, 2L, 3L);
        assertThat(reads).hasPositiveValue();
    }

    @Test
    void framesThatWaitCountInTheBacklog() {
        FakeClient client = new FakeClient(sessions(slow), channel::runPendingTasks);
        client.open(TTL);
        client.frame(2, put(1, 380_000), put(2, 380_000));
        assertThat(client.unsent).isZero();
        client.frameInTurn(3, put(3, 380_000));
        assertThat(client.unsent).isGreaterThan(380_000);
    }

    @Test
    void S8_aClientThatDoesNotAcknowledgeIsDisconnected_andContinuesWhenItDoes() {
        sequencer.submit(new Command.LimitMemory(0, 1_000_000));
        NativeSessionRegistry sessions = sessions(sequencer);
        FakeClient client = new FakeClient(sessions, channel::runPendingTasks);
        client.open(TTL);
        Response.Opened opened = client.takeOpened();
        client.frame(2, withdrawals(1, 4_096));
        List<Response> responses = client.take();
        int answered = responses.size() - 1;
        assertThat(answered).isBetween(256, 2_000);
        assertThat(responses.get(answered)).isInstanceOfSatisfying(Response.Closed.class, closed -> {
            assertThat(closed.refused()).isFalse();
            assertThat(closed.reason()).contains("unacknowledged answers");
        });

        FakeClient again = new FakeClient(sessions, channel::runPendingTasks);
        again.attach(3, opened, 2);
        again.take();
        again.acknowledged = answered;
        again.frame(4, withdrawals(answered + 1, answered + 500));
        assertThat(again.events()).hasSize(500).allMatch(Event.Withdrawn.class::isInstance);
    }
}
