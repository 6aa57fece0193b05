package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LeaseLostException;
import io.claviger.LockOptions;
import io.claviger.PoolLease;
import io.claviger.RejectedException;
import io.claviger.backend.UserCallbacks;
import io.claviger.engine.Command;
import io.claviger.engine.LockView;
import io.claviger.local.LocalLockSpace;
import io.claviger.test.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Lets callers use one pool in random orders, while they are killed, give up or lose their locks at any step. */
class PoolSchedulesTest {
    private static final int CALLERS = 6;
    private static final Duration LEASE = Duration.ofSeconds(10);
    private static final List<List<String>> LISTS =
            List.of(List.of("a", "b"), List.of("a", "b"), List.of("b", "a"), List.of("b", "c"), List.of("a", "b", "c"));

    private enum Action {
        STEP,
        ASK,
        ASK_WITH_LEASE,
        END,
        KILL,
        END_SESSION,
        REVOKE_POOL,
        REVOKE_ITEM,
        PASS_LEASE
    }

    private record Event(Action action, int caller, int list) {}

    @Test
    void I1_noScheduleGivesAnItemTwiceOrWithholdsAFreeOne() {
        Gen<Action> usual = Gen.of(Action.ASK, Action.ASK, Action.ASK_WITH_LEASE, Action.END);
        Gen<Action> faults =
                Gen.of(Action.KILL, Action.END_SESSION, Action.REVOKE_POOL, Action.REVOKE_ITEM, Action.PASS_LEASE);
        Gen<Event> events = random -> {
            int kind = random.nextInt(30);
            Action action = kind == 0 ? faults.next(random) : kind < 7 ? usual.next(random) : Action.STEP;
            return new Event(action, random.nextInt(CALLERS), random.nextInt(LISTS.size()));
        };
        Property.of(PoolSchedulesTest.class, events.lists(0, 300))
                .check(Effort.times(150), schedule -> new World().run(schedule));
    }

    private static final class World {
        private final VirtualTime time = new VirtualTime();
        private final LocalLockSpace space = new LocalLockSpace(time, 1, 42);
        private final List<Caller> callers = new ArrayList<>();
        private final Map<String, Long> tokens = new HashMap<>();

        private final class Caller {
            final SteppedClient process = new SteppedClient(space);
            List<String> items = List.of();
            Optional<CompletableFuture<PoolLease>> asked = Optional.empty();

            void ask(List<String> list, LockOptions options) {
                if (!isWaiting() && lease().isEmpty() && !process.isDead()) {
                    end();
                    items = list;
                    asked = Optional.of(
                            process.client.pool("pool", list, options).acquireAsync());
                }
            }

            boolean isWaiting() {
                return !process.isDead()
                        && asked.filter(request -> !request.isDone()).isPresent();
            }

            Optional<PoolLease> lease() {
                return asked.filter(request -> request.isDone() && !request.isCompletedExceptionally())
                        .map(CompletableFuture::join);
            }

            void end() {
                if (process.isDead() || asked.isEmpty()) {
                    return;
                }
                lease().ifPresent(PoolLease::close);
                asked.get().cancel(true);
                Throwable failure =
                        asked.get().handle((lease, failed) -> failed).join();
                if (failure != null) {
                    assertThat(UserCallbacks.cause(failure))
                            .isInstanceOfAny(
                                    CancellationException.class, RejectedException.class, LeaseLostException.class);
                }
                asked = Optional.empty();
            }
        }

        void run(List<Event> schedule) {
            for (int i = 0; i < CALLERS; i++) {
                callers.add(new Caller());
            }
            for (Event event : schedule) {
                apply(event);
                checkHolders();
            }
            callers.forEach(caller -> caller.process.endSessionIfDead());
            settle();
            checkNoItemIsWithheld();
            callers.forEach(Caller::end);
            settle();
            List<LockView> left = space.query(machine -> machine.locks("", "", Integer.MAX_VALUE, 0));
            assertThat(left).isEmpty();
            space.checkInvariants();
        }

        private void apply(Event event) {
            Caller caller = callers.get(event.caller());
            List<String> list = LISTS.get(event.list());
            switch (event.action()) {
                case STEP -> caller.process.step();
                case ASK -> caller.ask(list, LockOptions.DEFAULT);
                case ASK_WITH_LEASE -> caller.ask(list, LockOptions.manualLease(LEASE));
                case END -> caller.end();
                case KILL -> caller.process.kill();
                case END_SESSION -> caller.process.endSessionIfDead();
                case REVOKE_POOL -> revoke("pool", event.caller() % 2 == 0);
                case REVOKE_ITEM -> revoke("pool/.item/" + list.get(0), event.caller() % 2 == 0);
                case PASS_LEASE -> time.advance(LEASE.plusSeconds(1));
            }
        }

        private void revoke(String name, boolean now) {
            space.submit(
                    new Command.Revoke(name, Optional.empty(), now ? Command.Urgency.NOW : Command.Urgency.WHEN_SAFE));
        }

        /** Lets all living callers work until nothing is left to do. They close the leases that they have lost. */
        private void settle() {
            for (boolean busy = true; busy; ) {
                busy = false;
                for (Caller caller : callers) {
                    busy |= caller.process.step();
                    if (!caller.process.isDead()
                            && caller.lease().filter(lease -> !lease.isValid()).isPresent()) {
                        caller.end();
                        busy = true;
                    }
                    checkHolders();
                }
            }
        }

        private List<Caller> holders() {
            return callers.stream()
                    .filter(caller -> caller.lease().filter(PoolLease::isValid).isPresent())
                    .toList();
        }

        private void checkHolders() {
            List<Caller> holders = holders();
            assertThat(holders)
                    .extracting(caller -> caller.lease().orElseThrow().item())
                    .doesNotHaveDuplicates();
            assertThat(holders.stream().map(caller -> Set.copyOf(caller.items)).distinct())
                    .as("the holders agree on the items")
                    .hasSizeLessThan(2);
            for (Caller holder : holders) {
                PoolLease lease = holder.lease().orElseThrow();
                assertThat(holder.items).contains(lease.item());
                assertThat(lease.token().value()).isGreaterThanOrEqualTo(tokens.getOrDefault(lease.item(), 0L));
                tokens.put(lease.item(), lease.token().value());
            }
        }

        private void checkNoItemIsWithheld() {
            callers.stream()
                    .filter(Caller::isWaiting)
                    .forEach(waiter -> assertThat(holders())
                            .as("a caller waits only while all items are taken")
                            .hasSameSizeAs(waiter.items));
        }
    }
}
