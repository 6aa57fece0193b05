package io.claviger.server.wire;

import static io.claviger.server.wire.FakeClient.acquire;
import static io.claviger.server.wire.FakeClient.apply;
import static io.claviger.server.wire.FakeClient.heartbeat;
import static io.claviger.server.wire.FakeClient.key;
import static io.claviger.server.wire.FakeClient.release;
import static io.claviger.server.wire.FakeClient.verify;
import static io.claviger.server.wire.FakeClient.withdraw;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockOptions;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LossReason;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.Rejection;
import io.claviger.server.InlineSequencer;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.admin.ServerStatus;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.history.LockEventHistory;
import io.claviger.wire.HistoryEvent;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class NativeProtocolStreamTest {
    private static final long SECOND = 1_000_000_000L;

    private final InlineSequencer sequencer = new InlineSequencer();
    private final AtomicLong counter = new AtomicLong();
    private final LockEventHistory history = new LockEventHistory();
    private final NativeSessionRegistry sessions = new NativeSessionRegistry(
            new AuthorizationGate(sequencer, new LockEventHistory()),
            counter::incrementAndGet,
            () -> new OwnerKey(-1, counter.incrementAndGet()),
            sequencer::later,
            new ServerStatus("1", "volatile", 0, List.of(), history, ClusterControl.NONE));
    private final FakeClient one = client();
    private final FakeClient two = client();

    private FakeClient client() {
        return new FakeClient(sessions, sequencer::turn);
    }

    /** Opens sessions for both clients. */
    private void openBoth() {
        one.open(10 * SECOND);
        two.open(10 * SECOND);
        one.take();
        two.take();
    }

    @Test
    void aFrameIsAnsweredByOneFrameInOrder() {
        openBoth();
        one.frame(2, acquire(1, "a", 1), acquire(2, "a", 2), release(3, 1), release(4, 9), heartbeat());
        assertThat(one.frames).hasSize(1);
        assertThat(one.kinds())
                .containsExactly("1 Granted", "2 Queued", "3 Released", "Granted", "4 NotHeld", "HeartbeatApplied");
    }

    @Test
    void S7_aNoticeNamesTheFrameThatWasAppliedBeforeItWasCaused() {
        openBoth();
        one.frame(2, acquire(1, "a", 1));
        two.frame(2, acquire(1, "a", 2), acquire(2, "b", 3), acquire(3, "b", 4));
        sequencer.turn();
        two.frames.clear();
        // The third frame releases the lock, which grants the client's own waiter. The second frame is the newest that
        // was completely applied before.
        two.frame(3, release(4, 3));
        assertThat(two.frames).hasSize(1);
        assertThat(two.frames.get(0).applied()).isEqualTo(2);
        assertThat(two.kinds()).containsExactly("4 Released", "Granted");
        // The other client releases its lock after the third frame was applied.
        one.frame(3, release(2, 1));
        sequencer.turn();
        assertThat(two.frames.get(0).applied()).isEqualTo(3);
        assertThat(two.kinds()).containsExactly("Granted");
    }

    @Test
    void S7_aFrameThatOnlyAsksNeverCounts() {
        openBoth();
        one.frame(2, acquire(1, "a", 1));
        two.frame(2, acquire(1, "a", 2));
        two.frame(3, verify(2));
        sequencer.turn();
        two.take();
        one.frame(3, release(2, 1));
        sequencer.turn();
        assertThat(two.frames.get(0).applied()).isEqualTo(2);
    }

    @Test
    void S7_withLateRepliesAFrameCountsOnlyAfterItsLastCommand() {
        openBoth();
        sequencer.answerLate();
        one.frameInTurn(2, acquire(1, "a", 1));
        one.frameInTurn(3, acquire(2, "b", 2), heartbeat());
        sequencer.turn();
        assertThat(one.frames.get(0).applied()).isLessThan(3);
        assertThat(one.kinds()).containsExactly("1 Granted", "2 Granted", "HeartbeatApplied");
        one.frame(4, heartbeat());
        assertThat(one.frames.get(0).applied()).isEqualTo(3);
    }

    @Test
    void S4_anotherConnectionSupersedesTheOlderOne() {
        one.open(10 * SECOND);
        Response.Opened opened = one.takeOpened();
        one.frame(2, acquire(1, "a", 1), acquire(2, "a", 2));
        one.take();
        two.attach(3, opened, 2);
        assertThat(one.ended).isTrue();
        assertThat(one.kinds()).containsExactly("Closed");
        two.frame(4, verify(1, 2), release(3, 1));
        one.stream.connectionLost();
        sequencer.turn();
        assertThat(two.kinds()).containsExactly("Accepted", "Verified", "3 Released", "Granted");
    }

    @Test
    void S4_onlyTheSecretAndAHigherAttachmentContinueASession() {
        one.open(10 * SECOND);
        Response.Opened opened = one.takeOpened();
        two.attach(1, new Response.Opened(1, opened.session(), key(5)), 2);
        assertThat(two.events()).containsExactly(new Event.Rejected(0, Rejection.WRONG_SECRET));
        assertThat(two.ended).isTrue();
        FakeClient three = client();
        three.attach(5, opened, 3);
        FakeClient four = client();
        four.attach(5, opened, 2);
        assertThat(four.events()).containsExactly(new Event.Rejected(0, Rejection.STALE_ATTACHMENT));
        assertThat(three.ended).isFalse();
    }

    @Test
    void aSessionThatIsBoundToItsConnectionHasNoOther() {
        one.open(0);
        two.attach(1, one.takeOpened(), 2);
        assertThat(two.events()).containsExactly(new Event.Rejected(0, Rejection.UNKNOWN_SESSION));
        assertThat(one.ended).isFalse();
    }

    /**
     * The connection breaks before the reply to the acquire. The client repeats the acquire, and only then the old
     * connection ends.
     */
    @Test
    void S8_S9_aRepeatedAcquireKeepsItsGrantWhenTheOldConnectionEnds() {
        one.open(10 * SECOND);
        Response.Opened opened = one.takeOpened();
        one.frame(2, acquire(1, "a", 1));
        List<Response> lost = one.take();
        two.attach(3, opened, 2);
        two.frame(4, acquire(1, "a", 1));
        assertThat(two.take().get(1)).isEqualTo(lost.get(0));
        one.stream.connectionLost();
        sequencer.turn();
        assertThat(sequencer.machine.isHeld(opened.session(), key(1))).isTrue();
        FakeClient rival = client();
        rival.open(10 * SECOND);
        rival.frame(2, acquire(1, "a", 7));
        assertThat(rival.kinds()).containsExactly("Opened", "1 Queued");
    }

    @Test
    void S9_aWithdrawalThatTheGrantCrossedIsAnsweredByTheGrant() {
        openBoth();
        one.frame(2, acquire(1, "a", 1));
        two.frame(2, acquire(1, "a", 2));
        one.frame(3, release(2, 1));
        two.frame(3, withdraw(2, 2));
        assertThat(two.kinds()).containsExactly("1 Queued", "Granted", "2 Granted");
    }

    @Test
    void L3_aSessionWithoutTimeToLiveEndsWithItsConnection() {
        one.open(0);
        two.open(10 * SECOND);
        long session = two.takeOpened().session();
        one.frame(2, acquire(1, "a", 1));
        two.frame(2, acquire(1, "a", 2));
        two.take();
        one.stream.connectionLost();
        sequencer.turn();
        assertThat(two.kinds()).containsExactly("Granted");
        two.stream.connectionLost();
        assertThat(sequencer.isHosted(session)).isFalse();
        sequencer.pass(10 * SECOND - 1);
        assertThat(sequencer.machine.lockCount()).isEqualTo(1);
        sequencer.pass(1);
        assertThat(sequencer.machine.lockCount()).isZero();
    }

    @Test
    void L3_aClientThatIsGoneBeforeItsSessionOpensLeavesNothing() {
        sequencer.answerLate();
        one.frameInTurn(1, new Request.Open("", 10 * SECOND, "test"));
        one.stream.connectionLost();
        sequencer.turn();
        assertThat(sequencer.machine.sessionCount()).isZero();
        assertThat(one.frames).isEmpty();
    }

    @Test
    void aSessionThatEndsByTimeIsToldAndTheConnectionEnds() {
        one.open(SECOND);
        one.take();
        sequencer.pass(SECOND);
        assertThat(one.kinds()).containsExactly("SessionEnded", "Closed");
        assertThat(one.ended).isTrue();
    }

    @Test
    void manualRenewalIsNotRenewedByTheHeartbeat() {
        openBoth();
        one.frame(2, acquire(1, "a", 1, LockOptions.manualLease(Duration.ofSeconds(2))));
        sequencer.pass(SECOND);
        one.frame(3, heartbeat());
        sequencer.pass(SECOND);
        assertThat(one.events())
                .last()
                .isInstanceOfSatisfying(
                        Event.Lost.class, lost -> assertThat(lost.reason()).isEqualTo(LossReason.EXPIRED));
    }

    @Test
    void answersThatComeLateKeepTheOrderAndQuestionsTheirPlace() {
        openBoth();
        sequencer.answerLate();
        one.frameInTurn(2, acquire(1, "a", 1), verify(1), release(2, 1));
        one.frameInTurn(3, verify(1), heartbeat());
        sequencer.turn();
        List<Response> responses = one.take();
        assertThat(responses.get(1)).isEqualTo(new Response.Verified(1, List.of()));
        assertThat(responses.get(3)).isEqualTo(new Response.Verified(1, List.of(key(1))));
        assertThat(responses).hasSize(5);
    }

    @Test
    void aClientThatDoesNotReadIsNotReadFromAndAtLastDropped() {
        openBoth();
        one.ready = false;
        one.frame(2, acquire(1, "a", 1));
        assertThat(one.reading).isFalse();
        one.ready = true;
        one.stream.ready();
        assertThat(one.reading).isTrue();
        assertThat(one.kinds()).containsExactly("1 Granted");
        one.ready = false;
        Event.Lost lost = new Event.Lost(1, key(1), "a".repeat(60_000), 1, LossReason.EXPIRED);
        for (int i = 0; i < 400; i++) {
            one.stream.notice(lost);
        }
        assertThat(one.ended).isTrue();
        assertThat(one.kinds()).containsExactly("Closed");
        assertThat(sequencer.machine.sessionCount()).as("the session lives on").isEqualTo(2);
    }

    @Test
    void anAnswerOfTheClusterTouchesTheStreamOnlyInATurn() {
        CompletableFuture<Response.Nodes> first = new CompletableFuture<>();
        CompletableFuture<Response.Nodes> second = new CompletableFuture<>();
        ClusterControl cluster = new ClusterControl() {
            @Override
            public CompletionStage<Response.Nodes> manageNodes(Request.ManageNodes request) {
                return request.sequence() == 1 ? first : second;
            }

            @Override
            public List<NodeStatus> nodes() {
                return List.of();
            }
        };
        ServerStatus status = new ServerStatus("1", "replicated", 0, List.of(), history, cluster);
        FakeClient admin = new FakeClient(
                new NativeSessionRegistry(
                        new AuthorizationGate(sequencer, new LockEventHistory()),
                        counter::incrementAndGet,
                        () -> key(1),
                        sequencer::later,
                        status),
                sequencer::turn);
        admin.frame(1, new Request.Administer("", "maria on bastion"));
        admin.take();

        admin.frame(2, Request.ManageNodes.list(1));
        first.complete(new Response.Nodes(1, List.of(), ""));
        admin.stream.ready();
        assertThat(admin.kinds()).isEmpty();
        sequencer.turn();
        assertThat(admin.kinds()).containsExactly("1 Nodes");

        admin.frame(3, Request.ManageNodes.list(2));
        second.completeExceptionally(new IllegalStateException("stopped"));
        assertThat(admin.ended).isFalse();
        sequencer.turn();
        assertThat(admin.kinds()).containsExactly("Closed");
    }

    @Test
    void administratorsSeeAndRevokeButHoldNothing() {
        openBoth();
        one.frame(2, acquire(1, "a", 1));
        two.frame(2, acquire(1, "a", 2));
        FakeClient admin = client();
        admin.frame(1, new Request.Administer("", "maria on bastion"));
        admin.frame(2, new Request.ReadLock(1, "a", 10), new Request.ReadStatus(2), new Request.ListSessions(3, 0, 10));
        List<Response> seen = admin.take();
        Response.Locks locks = (Response.Locks) seen.get(1);
        assertThat(locks.locks().get(0).holders().get(0).key()).as("a secret").isEqualTo(new OwnerKey(0, 0));
        assertThat(locks.locks().get(0).waiting()).isEqualTo(1);
        assertThat(((Response.Status) seen.get(2)).state().sessions()).isEqualTo(2);
        assertThat(((Response.Sessions) seen.get(3)).sessions()).hasSize(2);
        long token = locks.locks().get(0).holders().get(0).token();
        Request revoke = apply(4, new Command.Revoke("a", Optional.empty(), 0, token, Command.Urgency.NOW));
        admin.frame(3, revoke);
        assertThat(admin.events()).containsExactly(new Event.Revoked("a", 1));
        admin.frame(4, revoke);
        assertThat(admin.events())
                .as("a repetition does not take the lock from the next holder")
                .containsExactly(new Event.Revoked("a", 0));
        admin.frame(5, acquire(5, "a", 9));
        assertThat(admin.kinds()).containsExactly("Closed");
    }

    @Test
    void theHistoryKnowsHowACommandEndedAndWhoTookALockBack() {
        sequencer.machine.observe(history);
        openBoth();
        one.frame(2, acquire(1, "a", 1), acquire(2, "b", 2));
        one.frame(3, new Request.ReportExit(key(1), 3), apply(3, new Command.Release(Origin.NONE, key(1))));
        assertThat(one.ended).isFalse();
        FakeClient admin = client();
        admin.frame(1, new Request.Administer("", "maria on bastion"));
        admin.frame(2, apply(1, new Command.Revoke("b", Optional.empty(), Command.Urgency.NOW)));
        admin.take();
        admin.frame(3, new Request.ReadHistory(2, "a", 0, 10), new Request.ReadHistory(3, "", 0, 1));
        List<Response> responses = admin.take();
        Response.History ofA = (Response.History) responses.get(0);
        assertThat(ofA.more()).isFalse();
        assertThat(ofA.events()).singleElement().satisfies(event -> {
            assertThat(event.kind()).isEqualTo(HistoryEvent.Kind.FINISHED);
            assertThat(event.exitStatus()).isEqualTo(3);
        });
        Response.History newest = (Response.History) responses.get(1);
        assertThat(newest.more()).isTrue();
        HistoryEvent last = newest.events().get(0);
        assertThat(last.detail()).isEqualTo("by maria on bastion");
    }

    @Test
    void clientsCannotSendWhatOnlyOthersMay() {
        for (Request forbidden : List.of(
                apply(1, new Command.Tick()),
                apply(1, new Command.AttachSession(1, key(1), 9)),
                apply(1, new Command.Revoke("a", Optional.empty(), Command.Urgency.NOW)),
                new Request.ReadStatus(1),
                new Request.Open("", 0, ""),
                acquire(0, "a", 1),
                apply(7, new Command.RenewSession(Origin.NONE)))) {
            FakeClient client = client();
            client.open(10 * SECOND);
            client.frame(2, acquire(1, "free", 1), forbidden);
            assertThat(client.take())
                    .last()
                    .isInstanceOfSatisfying(
                            Response.Closed.class,
                            closed -> assertThat(closed.refused())
                                    .as("%s", forbidden)
                                    .isTrue());
        }
        assertThat(sequencer.machine.lockCount())
                .as("nothing of such a frame is applied")
                .isZero();
    }

    @Test
    void anythingButAnOpeningIsRefusedAtFirst() {
        one.frame(1, acquire(1, "a", 1));
        assertThat(one.take()).singleElement().isInstanceOf(Response.Closed.class);
        two.bytes(ByteBuffer.wrap(new byte[] {1, 2, 3}));
        assertThat(two.take()).singleElement().isInstanceOf(Response.Closed.class);
        FakeClient three = client();
        three.open(10 * SECOND);
        three.frame(3, heartbeat());
        assertThat(three.take()).last().isInstanceOf(Response.Closed.class);
    }

    @Test
    void aServerThatClosesSaysSo() {
        openBoth();
        sessions.close();
        assertThat(one.take()).containsExactly(new Response.Closed(false, "the server is closing"));
        sequencer.close();
        FakeClient three = client();
        three.open(10 * SECOND);
        assertThat(three.take())
                .singleElement()
                .isInstanceOfSatisfying(
                        Response.Closed.class,
                        closed -> assertThat(closed.refused()).isFalse());
    }
}
