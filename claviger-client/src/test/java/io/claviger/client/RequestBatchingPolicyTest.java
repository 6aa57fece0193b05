package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.SendTime;
import io.claviger.test.VirtualTime;
import io.claviger.wire.Response;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs callers against a model of a server, in steps of virtual time, with and without gathering. */
class RequestBatchingPolicyTest {
    private static final int STEP_MICROS = 10;

    @ParameterizedTest
    @ValueSource(ints = {2, 4, 8})
    void aFewBusyCallersShareEachWrite(int callers) {
        int apart = new Model(false, 400, 0).callers(callers, 20).run(100_000);
        int together = new Model(true, 400, 0).callers(callers, 20).run(100_000);

        assertThat(together).isGreaterThan(apart * 13 / 10);
    }

    @ParameterizedTest(name = "{0} callers that work for {1} µs, a write of {2} µs, a distance of {3} µs")
    @CsvSource({
        "1, 20, 400, 0",
        "16, 20, 400, 0",
        "4, 20, 30, 0",
        "2, 1000, 400, 0",
        "4, 1000, 400, 0",
        "4, 500, 2000, 0",
        "2, 20, 0, 1000",
        "4, 20, 400, 1000",
        "2, 1000, 400, 1000",
        "4, 1000, 400, 1000"
    })
    void othersLoseLessThanFivePercent(int callers, int work, int write, int distance) {
        int apart = new Model(false, write, distance).callers(callers, work).run(300_000);
        int together = new Model(true, write, distance).callers(callers, work).run(300_000);

        assertThat(together).isGreaterThan(apart * 95 / 100);
    }

    @Test
    void aHeartbeatWaitsNeitherForCallersNorForAFrame() {
        Model model = new Model(true, 400, 0).callers(4, 20);
        model.run(50_000);
        int delayed = 0;
        for (int step = 0; step < 200; step++) {
            model.step();
            delayed += model.queue.unsent().isEmpty() ? 0 : 1;
            model.queue.addUnnumbered(SendQueue.HEARTBEAT);
            int before = model.heartbeats;
            model.flush();
            assertThat(model.heartbeats).isEqualTo(before + 1);
        }
        assertThat(delayed).as("steps in which requests waited").isPositive();
    }

    @Test
    void afterAPause_twoFramesAreUnderWayAgain() {
        Model model = new Model(true, 400, 0).callers(4, 20);
        model.run(50_000);
        model.workMicros = 1_000_000;
        model.run(10_000);

        for (int request = 0; request < 2; request++) {
            model.ask();
            model.flush();
            assertThat(model.queue.unsent()).isEmpty();
        }
    }

    /** The server writes all requests that have arrived in one go. The callers wake up one after the other. */
    private static final class Model {
        private record Batch(long dueMicros, List<PendingRequest> requests) {}

        final VirtualTime time = new VirtualTime();
        final SendQueue queue;
        int heartbeats;
        int workMicros;
        private final int writeMicros;
        private final int distanceMicros;
        private final PriorityQueue<Long> returns = new PriorityQueue<>();
        private final ArrayDeque<Batch> travelling = new ArrayDeque<>();
        private Batch writing = new Batch(0, List.of());
        private long micros;
        private int responses;

        Model(boolean gathers, int writeMicros, int distanceMicros) {
            this.queue = new SendQueue(
                    (frame, sent) -> heartbeats++,
                    new FrameWindow(time, 2, FrameWindow.WideFor.ALL),
                    new RequestBatchingPolicy(time, () -> gathers));
            this.writeMicros = writeMicros;
            this.distanceMicros = distanceMicros;
        }

        Model callers(int count, int work) {
            workMicros = work;
            for (long caller = 0; caller < count; caller++) {
                returns.add(caller * 170);
            }
            return this;
        }

        /** Returns the number of responses so far. */
        int run(int durationMicros) {
            for (int step = 0; step < durationMicros / STEP_MICROS; step++) {
                step();
            }
            return responses;
        }

        void step() {
            micros += STEP_MICROS;
            time.advance(Duration.ofNanos(1_000 * STEP_MICROS));
            if (writing.dueMicros() <= micros) {
                answer(writing.requests());
                List<PendingRequest> arrived = new ArrayList<>();
                while (!travelling.isEmpty() && travelling.element().dueMicros() <= micros) {
                    arrived.addAll(travelling.remove().requests());
                }
                writing = new Batch(arrived.isEmpty() ? micros : micros + writeMicros, arrived);
            }
            while (!returns.isEmpty() && returns.element() <= micros) {
                returns.remove();
                ask();
            }
            flush();
        }

        private void answer(List<PendingRequest> requests) {
            long back = micros + workMicros;
            for (PendingRequest request : requests) {
                queue.complete(new Response.EngineEvent(request.sequence, new Event.SessionRenewed(1)));
                responses++;
                returns.add(back);
                back += STEP_MICROS;
            }
        }

        void ask() {
            Command renewal = new Command.Renew(Origin.NONE, new OwnerKey(1, 2), 5);
            queue.add(new PendingRequest(renewal, PendingRequest.IGNORED, SendTime.now(time)));
        }

        void flush() {
            while (queue.hasNext() && !queue.awaitsCallers()) {
                List<PendingRequest> unsent = queue.unsent();
                queue.next(SendTime.now(time));
                List<PendingRequest> sent =
                        unsent.stream().filter(request -> request.sent != null).toList();
                travelling.add(new Batch(micros + distanceMicros, sent));
            }
        }
    }
}
