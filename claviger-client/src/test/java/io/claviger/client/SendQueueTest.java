package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.local.SystemTimeSource;
import io.claviger.spi.SendTime;
import io.claviger.test.VirtualTime;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.util.List;
import org.junit.jupiter.api.Test;

class SendQueueTest {
    @Test
    void S7_aRequestOfARefusedConnectionCountsFromItsNextSending() {
        SendQueue queue =
                new SendQueue((frame, time) -> {}, 2, new RequestBatchingPolicy(new VirtualTime(), () -> false));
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
        SendQueue queue =
                new SendQueue((frame, sent) -> {}, 2, new RequestBatchingPolicy(new VirtualTime(), () -> false));
        queue.opening(new Request.Open("", 1, ""), SendTime.now(time));
        PendingRequest first = send(queue, time);
        assertThat(send(queue, time).sent).isNotNull();
        queue.add(renewal(time));
        assertThat(queue.hasNext()).isFalse();
        queue.complete(new Response.EngineEvent(first.sequence, new Event.SessionRenewed(1)));
        assertThat(queue.hasNext()).isTrue();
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
