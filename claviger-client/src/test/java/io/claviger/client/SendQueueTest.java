package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.ByteReader;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.SendTime;
import io.claviger.spi.SystemTimeSource;
import io.claviger.test.VirtualTime;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SendQueueTest {
    @Test
    void S7_aRequestOfARefusedConnectionCountsFromItsNextSending() {
        SendQueue queue = new SendQueue(
                (frame, time) -> {},
                new FrameWindow(new VirtualTime(), 2, FrameWindow.WideFor.EARLY),
                new RequestBatchingPolicy(new VirtualTime(), () -> false));
        SendTime first = SendTime.now(SystemTimeSource.INSTANCE);
        queue.opening(new Request.Open("", 1, ""), first);
        queue.prepareResend(List.of());
        PendingRequest renewal = new PendingRequest(
                new Command.Renew(Origin.NONE, new OwnerKey(1, 2), 5), PendingRequest.IGNORED, first);
        queue.add(renewal);
        queue.next(first);
        queue.connectionRefused();
        assertThat(renewal.sent).isNull();
        queue.prepareResend(List.of());
        SendTime second = SendTime.now(SystemTimeSource.INSTANCE);
        queue.next(second);
        assertThat(renewal.sent).isSameAs(second);
    }

    @Test
    void aThirdFrameWaitsForTheAnswerToTheFirst() {
        VirtualTime time = new VirtualTime();
        SendQueue queue = new SendQueue(
                (frame, sent) -> {},
                new FrameWindow(new VirtualTime(), 2, FrameWindow.WideFor.EARLY),
                new RequestBatchingPolicy(new VirtualTime(), () -> false));
        queue.opening(new Request.Open("", 1, ""), SendTime.now(time));
        PendingRequest first = send(queue, time);
        assertThat(send(queue, time).sent).isNotNull();
        queue.add(renewal(time));
        assertThat(queue.hasNext()).isFalse();
        queue.complete(new Response.EngineEvent(first.sequence, new Event.SessionRenewed(1)));
        assertThat(queue.hasNext()).isTrue();
    }

    @Test
    void S7_aRefusedConnectionDoesNotUndoTheSendingOnAnEarlierOne() {
        VirtualTime time = new VirtualTime();
        SendQueue queue = newQueue();
        SendTime first = SendTime.now(time);
        PendingRequest renewal = send(queue, time);

        for (int connection = 0; connection < 2; connection++) {
            time.advance(Duration.ofSeconds(1));
            queue.prepareResend(List.of());
            queue.next(SendTime.now(time));
            queue.connectionRefused();
        }

        assertThat(renewal.sent).isEqualTo(first);
    }

    @Test
    void S7_aNewConnectionVerifiesEachGrantOnce() {
        SendQueue queue = newQueue();
        List<OwnerKey> held = IntStream.rangeClosed(0, NativeProtocol.MAX_VERIFIED_KEYS)
                .mapToObj(i -> new OwnerKey(1, i))
                .toList();

        queue.prepareResend(held);
        queue.prepareResend(held);

        assertThat(nextFrame(queue).requests().stream()
                        .flatMap(request -> ((Request.Verify) request).keys().stream())
                        .toList())
                .isEqualTo(held);
    }

    @Test
    void S7_aNewConnectionRenewsOnlyAfterAllGrantsAreVerified() {
        GrantVerificationTracker verification = new GrantVerificationTracker();
        SendTime heartbeat = new SendTime(2, 2);
        verification.begin(new SendTime(1, 1), 3);
        verification.renewed(heartbeat);

        verification.verified(2);
        assertThat(verification.takeRenewal()).isNull();
        verification.verified(1);
        assertThat(verification.takeRenewal()).isEqualTo(heartbeat);
    }

    @Test
    void S7_eachFrameKeepsItsOwnTime() {
        SendQueue queue = newQueue();
        queue.opening(new Request.Open("", 1, ""), new SendTime(1, 1));
        for (int frame = 2; frame <= 3; frame++) {
            queue.addUnnumbered(SendQueue.HEARTBEAT);
            queue.next(new SendTime(frame, frame));
        }

        queue.forgetTimesBefore(2);

        assertThat(queue.timeOf(1)).isNull();
        assertThat(queue.timeOf(2)).isEqualTo(new SendTime(2, 2));
        assertThat(queue.timeOf(3)).isEqualTo(new SendTime(3, 3));
    }

    @Test
    void S8_aResponseCompletesOnlyItsOwnRequest_andTheOthersAreResentInOrder() {
        VirtualTime time = new VirtualTime();
        SendQueue queue = newQueue();
        // The buffer has 16 slots at first, so each request below shares its slot with the numbers 16 away.
        assertThat(complete(queue, send(queue, time).sequence)).isNotNull();
        List<PendingRequest> pending = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
            pending.add(send(queue, time));
        }
        assertThat(complete(queue, 1)).isNull();
        assertThat(complete(queue, 18)).isNull();
        pending.add(send(queue, time));
        assertThat(complete(queue, 4)).isSameAs(pending.remove(2));

        queue.prepareResend(List.of());
        queue.prepareResend(List.of());
        pending.add(renewal(time));
        queue.add(pending.get(pending.size() - 1));

        ClientFrame frame = nextFrame(queue);
        assertThat(frame.acknowledged()).isEqualTo(1);
        assertThat(frame.requests())
                .extracting(Request::sequence)
                .isEqualTo(pending.stream().map(request -> request.sequence).toList());
    }

    @Test
    void S9_onlyARequestThatWasNeverSentCanBeRemoved() {
        VirtualTime time = new VirtualTime();
        SendQueue queue = newQueue();
        PendingRequest sent = send(queue, time);
        PendingRequest unsent = renewal(time);
        assertThat(queue.removeUnsent(unsent)).as("before it is queued").isFalse();
        queue.add(unsent);

        assertThat(queue.removeUnsent(sent)).isFalse();
        assertThat(queue.removeUnsent(unsent)).isTrue();
        assertThat(nextFrame(queue).requests()).isEmpty();
    }

    @Test
    void K4_theNextSessionInheritsNoRequestAndNoTime() {
        VirtualTime time = new VirtualTime();
        SendQueue queue = newQueue();
        PendingRequest sent = send(queue, time);
        PendingRequest unsent = renewal(time);
        queue.add(unsent);
        queue.prepareResend(List.of(new OwnerKey(1, 2)));

        assertThat(queue.clear()).containsExactly(sent, unsent);

        assertThat(queue.timeOf(1)).isNull();
        assertThat(complete(queue, sent.sequence)).isNull();
        assertThat(nextFrame(queue)).isEqualTo(new ClientFrame(1, 0, List.of()));
    }

    @Test
    void S8_noMoreRequestsAreInFlightThanTheServerKeepsResponsesFor() {
        VirtualTime time = new VirtualTime();
        SendQueue queue = newQueue();
        complete(queue, send(queue, time).sequence);
        send(queue, time);
        for (int i = 0; i < InFlightRequestBuffer.MAX; i++) {
            queue.add(renewal(time));
        }

        for (int frames = 0; frames < 20; frames++) {
            nextFrame(queue);
        }

        assertThat(queue.inFlight()).hasSize(InFlightRequestBuffer.MAX);
        assertThat(queue.hasNext()).isFalse();
    }

    private static SendQueue newQueue() {
        return new SendQueue(
                (frame, sent) -> {},
                new FrameWindow(new VirtualTime(), 100, FrameWindow.WideFor.EARLY),
                new RequestBatchingPolicy(new VirtualTime(), () -> false));
    }

    private static @Nullable PendingRequest complete(SendQueue queue, long sequence) {
        return queue.complete(new Response.EngineEvent(sequence, new Event.SessionRenewed(1)));
    }

    private static ClientFrame nextFrame(SendQueue queue) {
        ByteBuffer frame = queue.next(new SendTime(0, 0));
        byte[] body = new byte[frame.getInt()];
        frame.get(body);
        return ClientFrame.read(new ByteReader(body), 1, 1);
    }

    private static PendingRequest send(SendQueue queue, VirtualTime time) {
        PendingRequest request = renewal(time);
        queue.add(request);
        queue.next(SendTime.now(time));
        return request;
    }

    private static PendingRequest renewal(VirtualTime time) {
        return new PendingRequest(
                new Command.Renew(Origin.NONE, new OwnerKey(1, 2), 5), PendingRequest.IGNORED, SendTime.now(time));
    }
}
