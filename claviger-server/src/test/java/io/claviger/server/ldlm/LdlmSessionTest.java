package io.claviger.server.ldlm;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.Rejection;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.server.ForwardingSequencer;
import io.claviger.server.LdlmConfig;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.StateMachineLoop;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Tests a session in situations that are hard to cause over a network. */
class LdlmSessionTest {
    private final FullMachine machine = new FullMachine();
    private final AtomicLong ids = new AtomicLong();
    private final LdlmSessionRegistry sessions = new LdlmSessionRegistry(
            new AuthorizationGate(machine, new LockEventHistory()),
            new StateMachineLoop(ImmediateEventExecutor.INSTANCE),
            ids::incrementAndGet,
            () -> new OwnerKey(7, ids.incrementAndGet()),
            LdlmConfig.DEFAULT);
    private final List<String> told = new ArrayList<>();

    /** An engine that rejects new sessions while it is full. */
    private static final class FullMachine implements CommandSequencer {
        private final LockMachine machine = new LockMachine(1_000, 42);
        private boolean full = true;

        @Override
        public CompletionStage<Event.Reply> submit(Command command) {
            if (full && command instanceof Command.OpenSession open) {
                return CompletableFuture.completedFuture(
                        new Event.Rejected(open.session(), Rejection.TOO_MANY_SESSIONS));
            }
            return CompletableFuture.completedFuture((Event.Reply)
                    machine.apply(machine.lastIndex() + 1, 1, command).get(0));
        }

        @Override
        public void subscribe(long session, Consumer<Event.Notice> observer) {}

        @Override
        public void unsubscribe(long session) {}

        @Override
        public <T> CompletionStage<T> query(Function<LockMachine, T> question) {
            return CompletableFuture.completedFuture(question.apply(machine));
        }

        @Override
        public void close() {}
    }

    private final class Told implements LdlmResponder<LockResponse> {
        @Override
        public void respond(LockResponse response) {
            told.add(response.getLocked() ? "locked" : response.getError().getMessage());
        }

        @Override
        public void unavailable(String why) {
            told.add("unavailable: " + why);
        }
    }

    @Test
    void S1_cancellingARequestWithAKeyInUse_leavesTheLockToItsHolder() {
        machine.full = false;
        LdlmSession session = sessions.newSession("holder", "", () -> {});
        TryLockRequest request = TryLockRequest.newBuilder().setName("a").build();
        TryLockRequest withKey =
                request.toBuilder().setKey(new OwnerKey(8, 9).text()).build();
        session.tryLock(withKey, new Told());

        session.tryLock(withKey, new Told()).cancelled();

        sessions.newSession("other", "", () -> {}).tryLock(request, new Told());
        assertThat(told).containsExactly("locked", LdlmResponses.KEY_IN_USE.getMessage(), "");
    }

    @Test
    void aSessionForWhichThereIsNoRoom_saysSo_andIsOpenedWhenThereIs() {
        LdlmSession session = sessions.newSession("test", "", () -> {});
        TryLockRequest request = TryLockRequest.newBuilder().setName("a").build();
        session.tryLock(request, new Told());
        machine.full = false;
        session.tryLock(request, new Told());
        assertThat(told).containsExactly("unavailable: there are 1000000 sessions, the most allowed", "locked");
    }

    @Test
    void commandsOfCancelledCallsCount_untilTheDiskHasTakenThem() {
        machine.full = false;
        CompletableFuture<Void> disk = new CompletableFuture<>();
        CommandSequencer slow = new ForwardingSequencer(machine) {
            @Override
            public CompletionStage<Event.Reply> submit(Command command) {
                CompletionStage<Event.Reply> reply = super.submit(command);
                return command instanceof Command.Acquire ? disk.thenCompose(written -> reply) : reply;
            }
        };
        // A stall of the test must not count as an unknown outcome, which would end the session.
        LdlmConfig keeping = LdlmConfig.DEFAULT.withKeepOnDisconnect(true);
        LdlmSession session = new LdlmSessionRegistry(
                        new AuthorizationGate(slow, new LockEventHistory()),
                        new StateMachineLoop(ImmediateEventExecutor.INSTANCE),
                        ids::incrementAndGet,
                        () -> new OwnerKey(7, ids.incrementAndGet()),
                        keeping)
                .newSession("test", "", () -> {});
        TryLockRequest large =
                TryLockRequest.newBuilder().setName("n".repeat(600_000)).build();
        session.tryLock(large, new Told()).cancelled();
        TryLockRequest small = TryLockRequest.newBuilder().setName("a").build();
        session.tryLock(small, new Told());
        assertThat(told).last().asString().contains("wait for the disk; nothing was done");
        disk.complete(null);
        session.tryLock(small, new Told());
        assertThat(told).endsWith("locked");
    }
}
