package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.SendTime;
import io.claviger.test.VirtualTime;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the window through the queue that uses it. */
class FrameWindowTest {
    private final VirtualTime time = new VirtualTime();
    private SendQueue queue = queue(FrameWindow.WideFor.ALL);

    private SendQueue queue(FrameWindow.WideFor wideFor) {
        return new SendQueue(
                (frame, sent) -> {}, new FrameWindow(time, 2, wideFor), new RequestBatchingPolicy(time, () -> false));
    }

    @Test
    void earlyRequestsCountAsSentWhenTheNarrowWindowWouldHaveTakenThem() {
        queue = queue(FrameWindow.WideFor.EARLY);
        roundTrip(renewal(), 20_000);
        List<PendingRequest> releases = Stream.generate(this::release).limit(5).toList();
        assertThat(releases).allMatch(this::send);
        assertThat(queue.unsent()).isEqualTo(releases.subList(2, 5));

        time.advance(Duration.ofMillis(20));
        answer(releases.get(0));
        PendingRequest later = release();
        assertThat(send(later)).isTrue();
        assertThat(queue.inFlight()).isEqualTo(releases.subList(1, 5));
        assertThat(queue.unsent()).containsExactly(later);
    }

    @Test
    void earlyRequestsDoNotKeepAnotherOneFromTheNarrowWindow() {
        queue = queue(FrameWindow.WideFor.EARLY);
        roundTrip(renewal(), 20_000);
        List<PendingRequest> releases = Stream.generate(this::release).limit(5).toList();
        assertThat(releases).allMatch(this::send);
        assertThat(send(renewal())).isFalse();

        time.advance(Duration.ofMillis(20));
        answer(releases.get(0));
        queue.next(now());
        assertThat(queue.unsent()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, 2", "40, 2", "299, 2", "1000, 10", "20000, 200"})
    void aMoreDistantServerGetsMoreFrames(int micros, int frames) {
        roundTrip(renewal(), micros);

        assertThat(framesUntilFull()).isEqualTo(frames);
    }

    @ParameterizedTest
    @CsvSource({"999, 2", "1000, 5"})
    void aNearServerGetsNoEarlyRequests(int micros, int sent) {
        queue = queue(FrameWindow.WideFor.EARLY);
        roundTrip(renewal(), micros);

        assertThat(Stream.generate(this::release).limit(5).filter(this::send)).hasSize(sent);
    }

    @Test
    void aBusyServerIsNoDistantOne() {
        roundTrip(renewal(), 40);
        roundTrip(renewal(), 20_000);

        assertThat(framesUntilFull()).isEqualTo(2);
    }

    @Test
    void aQueryDoesNotHideASlowDisk() {
        roundTrip(renewal(), 2_000);
        roundTrip(new PendingRequest(null, Request.ReadStatus::new, PendingRequest.IGNORED, now()), 40);

        assertThat(framesUntilFull()).isEqualTo(20);
    }

    @Test
    void eachConnectionHasItsOwnDistance() {
        roundTrip(renewal(), 40);
        queue.opening(new Request.Open("", 1, ""), now());
        roundTrip(renewal(), 1_000);

        assertThat(framesUntilFull()).isEqualTo(10);
    }

    @Test
    void anOutageIsNoDistance() {
        PendingRequest repeated = renewal();
        send(repeated);
        time.advance(Duration.ofMillis(100));
        queue.opening(new Request.Attach("", 1, new OwnerKey(1, 2), 2), now());
        queue.prepareResend(List.of());
        queue.next(now());
        answer(repeated);

        assertThat(framesUntilFull()).isEqualTo(2);
    }

    @Test
    void aStallIsNoDistance() {
        roundTrip(renewal(), 500_000);

        assertThat(framesUntilFull()).isEqualTo(2);
    }

    @Test
    void requestsToASilentServerStayUnsent_soThatTheyCanTimeOut() {
        roundTrip(renewal(), 20_000);
        PendingRequest first = renewal();
        send(first);
        time.advance(Duration.ofMillis(79));
        assertThat(send(renewal())).isTrue();
        assertThat(send(renewal())).isTrue();

        time.advance(Duration.ofMillis(1));
        assertThat(send(renewal())).isFalse();

        answer(first);
        assertThat(queue.hasNext()).isTrue();
    }

    @Test
    void largeFramesKeepTheWindowNarrow_untilTheyAreAnswered() {
        roundTrip(renewal(), 20_000);
        PendingRequest large = new PendingRequest(
                new Command.Revoke("n".repeat(40_000), Optional.empty(), Command.Urgency.WHEN_SAFE),
                PendingRequest.IGNORED,
                now());
        send(large);
        assertThat(framesUntilFull()).isEqualTo(1);

        time.advance(Duration.ofMillis(20));
        answer(large);
        assertThat(framesUntilFull()).isEqualTo(199);
    }

    @Test
    void theNextSessionHasAnEmptyWindow() {
        assertThat(framesUntilFull()).isEqualTo(2);
        queue.clear();

        assertThat(framesUntilFull()).isEqualTo(2);
    }

    @Test
    void theNextSessionMeasuresItsFirstCommand() {
        roundTrip(renewal(), 40);
        queue.prepareResend(List.of());
        queue.clear();
        queue.opening(new Request.Open("", 1, ""), now());
        roundTrip(renewal(), 1_000);

        assertThat(framesUntilFull()).isEqualTo(10);
    }

    private int framesUntilFull() {
        int frames = 0;
        while (send(renewal())) {
            frames++;
        }
        return frames;
    }

    private void roundTrip(PendingRequest request, int micros) {
        assertThat(send(request)).isTrue();
        time.advance(Duration.ofNanos(1_000L * micros));
        answer(request);
    }

    private boolean send(PendingRequest request) {
        queue.add(request);
        if (queue.hasNext()) {
            queue.next(now());
        }
        return request.sent != null;
    }

    private void answer(PendingRequest request) {
        queue.complete(new Response.EngineEvent(request.sequence, new Event.SessionRenewed(1)));
    }

    private PendingRequest renewal() {
        return new PendingRequest(new Command.Renew(Origin.NONE, new OwnerKey(1, 2), 5), PendingRequest.IGNORED, now());
    }

    private PendingRequest release() {
        return new PendingRequest(new Command.Release(Origin.NONE, new OwnerKey(1, 2)), PendingRequest.IGNORED, now());
    }

    private SendTime now() {
        return SendTime.now(time);
    }
}
