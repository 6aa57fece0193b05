package io.claviger.spring;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.backend.UserCallbacks;
import io.claviger.engine.Command;
import io.claviger.local.LocalBackend;
import io.claviger.local.LocalLockSpace;
import io.claviger.testkit.Effort;
import io.claviger.testkit.Gen;
import io.claviger.testkit.Property;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscriber;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/** Tests each kind of asynchronous result with each thing that its caller can do, at each moment. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LockFollowsWorkTest {
    private static final String NAME = "order/7";
    private static final Executor THREADS = task -> new Thread(task).start();

    private final LockClient probe = LockClient.connect("local:");
    private final LocalLockSpace space = new LocalLockSpace(probe.backend().time(), 1, 1);
    private final LockClient client =
            LockClient.over(new LocalBackend(space, UserCallbacks.defaultExecutor(), () -> {}));
    private final AnnotationConfigApplicationContext context = LockedBeans.start(client, Orders.class);
    private final Orders orders = context.getBean(Orders.class);
    private final AtomicInteger working = new AtomicInteger();
    private final AtomicInteger faults = new AtomicInteger();

    static class Receipt extends CompletableFuture<String> {}

    static class Orders {
        @Locked(NAME)
        public CompletableFuture<String> future(Supplier<CompletableFuture<String>> work) {
            return work.get();
        }

        @Locked(NAME)
        public CompletionStage<String> stage(Supplier<CompletionStage<String>> work) {
            return work.get();
        }

        @Locked(NAME)
        public CompletableFuture<String> receipt(Supplier<String> work) {
            Receipt receipt = new Receipt();
            receipt.completeAsync(work, THREADS);
            return receipt;
        }

        @Locked(NAME)
        public <T> T generic(Supplier<T> work) {
            return work.get();
        }

        @Locked(NAME)
        public Mono<String> mono(Supplier<Mono<String>> work) {
            return work.get();
        }

        @Locked(value = NAME, maxWait = "1h")
        public Flux<String> flux(Supplier<Flux<String>> work) {
            return work.get();
        }

        @Locked(value = NAME, skip = true)
        public String ifFree() {
            return "ran";
        }

        @Locked(value = NAME, skip = true)
        public Mono<String> monoIfFree() {
            return Mono.just("ran");
        }
    }

    enum Kind {
        FUTURE,
        MINIMAL_STAGE,
        SUBCLASS,
        GENERIC_FUTURE,
        GENERIC_MONO,
        MONO_METHOD,
        MONO_ON_SCHEDULER,
        MONO_OF_FUTURE,
        MONO_AFTER_OTHER_THREAD,
        FLUX_ON_SCHEDULER,
        FLUX_OF_TIMER;

        /** Returns whether the call cannot be seen waiting, because it blocks or subscribes in another thread. */
        boolean waitsInItsThread() {
            return compareTo(MONO_METHOD) <= 0;
        }
    }

    enum Action {
        CANCEL,
        TIME_OUT,
        COMPLETE;

        void on(CompletableFuture<String> result) {
            switch (this) {
                case CANCEL -> result.cancel(true);
                case TIME_OUT -> result.completeExceptionally(new TimeoutException());
                case COMPLETE -> result.complete("late");
            }
        }
    }

    /** A call whose work ignores interrupts, and ends when the test completes {@code gate}. */
    private final class Call {
        private final CompletableFuture<Void> begun = new CompletableFuture<>();
        private final CompletableFuture<String> gate = new CompletableFuture<>();

        private String work() {
            check(working.incrementAndGet() == 1);
            begun.complete(null);
            try {
                return gate.join();
            } finally {
                check(working.decrementAndGet() == 0);
            }
        }

        private void check(boolean alone) {
            if (!alone || !isHeld()) {
                faults.incrementAndGet();
            }
        }

        private CompletableFuture<String> inThread() {
            return CompletableFuture.supplyAsync(this::work, THREADS);
        }

        private Mono<String> onScheduler() {
            return Mono.fromCallable(this::work).subscribeOn(Schedulers.boundedElastic());
        }

        CompletableFuture<String> start(Kind kind) {
            return switch (kind) {
                case FUTURE -> orders.future(this::inThread);
                case MINIMAL_STAGE ->
                    orders.stage(() -> inThread().minimalCompletionStage()).toCompletableFuture();
                case SUBCLASS -> orders.receipt(this::work);
                case GENERIC_FUTURE -> orders.generic(this::inThread);
                case GENERIC_MONO -> subscribe(orders.generic(this::onScheduler));
                case MONO_METHOD ->
                    subscribe(orders.mono(() -> Mono.just(work())).subscribeOn(Schedulers.boundedElastic()));
                case MONO_ON_SCHEDULER -> subscribe(orders.mono(this::onScheduler));
                case MONO_OF_FUTURE ->
                    subscribe(orders.mono(() -> Mono.just(1).flatMap(one -> Mono.fromFuture(inThread()))));
                case MONO_AFTER_OTHER_THREAD ->
                    subscribe(orders.mono(() -> Mono.create(sink -> THREADS.execute(() -> sink.success(1)))
                            .flatMap(one -> onScheduler())));
                case FLUX_ON_SCHEDULER ->
                    subscribe(orders.flux(() -> Flux.just(1)
                                    .publishOn(Schedulers.boundedElastic())
                                    .map(one -> work()))
                            .last());
                case FLUX_OF_TIMER ->
                    subscribe(orders.flux(() -> Mono.delay(Duration.ZERO, Schedulers.boundedElastic())
                                    .map(tick -> work())
                                    .flux())
                            .last());
            };
        }
    }

    /** Returns a future whose end cancels the subscription, as the operator {@code timeout} does. */
    private static CompletableFuture<String> subscribe(Mono<String> call) {
        CompletableFuture<String> result = new CompletableFuture<>();
        Disposable subscription = call.subscribe(result::complete, result::completeExceptionally);
        result.whenComplete((value, failure) -> subscription.dispose());
        return result;
    }

    private boolean isHeld() {
        return !client.holders(NAME).isEmpty();
    }

    @AfterEach
    void theLockBecomesFreeAndNoWorkRanWithoutIt() throws InterruptedException {
        client.lock(NAME).acquire(Duration.ofSeconds(30)).orElseThrow().release();
        assertThat(faults.getAndSet(0)).isZero();
    }

    @AfterAll
    void stop() {
        context.close();
        probe.close();
    }

    static Stream<Arguments> all() {
        return Arrays.stream(Kind.values())
                .flatMap(kind -> Arrays.stream(Action.values()).map(action -> Arguments.of(kind, action)));
    }

    static Stream<Arguments> waitingWithoutThread() {
        return all().filter(row -> !((Kind) row.get()[0]).waitsInItsThread());
    }

    @ParameterizedTest
    @MethodSource("waitingWithoutThread")
    void S9_beforeTheGrantTheCallerWithdrawsTheRequest(Kind kind, Action action) throws InterruptedException {
        Call call = new Call();
        Lease holder = client.lock(NAME).acquire();
        action.on(call.start(kind));
        holder.release();
        assertThat(isHeld()).isFalse();
        assertThat(call.begun).isNotDone();
    }

    @ParameterizedTest
    @MethodSource("all")
    void S16_duringTheWorkTheCallerCannotReleaseTheLock(Kind kind, Action action) {
        Call call = new Call();
        CompletableFuture<String> result = call.start(kind);
        call.begun.join();
        action.on(result);
        boolean held = isHeld();
        call.gate.complete("done");
        assertThat(held).isTrue();
    }

    @ParameterizedTest
    @MethodSource("all")
    void S16_afterTheWorkTheCallerCannotReleaseTheNextGrant(Kind kind, Action action) {
        Call call = new Call();
        call.gate.complete("done");
        CompletableFuture<String> result = call.start(kind);
        assertThat(result.join()).isEqualTo("done");
        try (Lease next = client.lock(NAME).tryAcquire().orElseThrow()) {
            action.on(result);
            assertThat(next.isValid()).isTrue();
        }
    }

    @ParameterizedTest
    @EnumSource
    void S16_aStageOfTheCallerFindsTheLockFree(Kind kind) {
        Call succeeds = new Call();
        CompletableFuture<String> next = succeeds.start(kind).thenApply(value -> value + " " + orders.ifFree());
        succeeds.gate.complete("done");
        assertThat(next.join()).isEqualTo("done ran");

        Call fails = new Call();
        next = fails.start(kind)
                .exceptionally(failure -> UserCallbacks.cause(failure).getMessage() + " " + orders.ifFree());
        fails.gate.completeExceptionally(new IllegalStateException("failed"));
        assertThat(next.join()).isEqualTo("failed ran");
    }

    @ParameterizedTest
    @EnumSource
    void S16_aRevocationFailsTheResultAndWaitsForTheWork(Kind kind) {
        Call call = new Call();
        CompletableFuture<String> result = call.start(kind);
        call.begun.join();
        revoke();
        assertThatThrownBy(result::join).hasCauseInstanceOf(LeaseLostException.class);
        boolean held = isHeld();
        call.gate.complete("done");
        assertThat(held).isTrue();
    }

    @Test
    void S16_aCancelledPublisherThatOnlyWaitsReleasesTheLock() {
        CompletableFuture<Void> begun = new CompletableFuture<>();
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        Disposable subscription = orders.mono(() -> Mono.<String>never()
                        .doOnRequest(count -> begun.complete(null))
                        .doOnCancel(() -> cancelled.complete(null)))
                .subscribe();
        begun.join();
        subscription.dispose();
        cancelled.join();
    }

    @Test
    void S16_aValueThatCrossesTheCancellationStartsNoWork() throws InterruptedException {
        Call call = new Call();
        call.gate.complete("done");
        CompletableFuture<Subscriber<? super Integer>> subscribed = new CompletableFuture<>();
        Publisher<Integer> late = subscriber -> {
            subscriber.onSubscribe(Operators.emptySubscription());
            subscribed.complete(subscriber);
        };
        Flux<String> work =
                Flux.from(late).hide().subscribeOn(Schedulers.boundedElastic()).map(one -> call.work());
        Disposable subscription = orders.flux(() -> work).subscribe();
        subscribed.join();
        subscription.dispose();
        client.lock(NAME).acquire().release();
        subscribed.join().onNext(1);
        assertThat(call.begun).isNotDone();
    }

    @Test
    void aLossCancelsThePublisherOfTheMethod() {
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        Mono<String> call = orders.mono(
                () -> Mono.<String>never().doOnRequest(count -> revoke()).doOnCancel(() -> cancelled.complete(null)));
        assertThatThrownBy(call::block).isInstanceOf(LeaseLostException.class);
        cancelled.join();
    }

    private void revoke() {
        space.submit(new Command.Revoke(NAME, Optional.empty(), Command.Urgency.WHEN_SAFE));
    }

    @Test
    void S16_aCallerThatTakesOneValueCanCallAgain() {
        Mono<String> first =
                orders.flux(() -> Flux.just("a").concatWith(Flux.never())).next();
        assertThat(first.flatMap(value -> orders.monoIfFree()).block()).isEqualTo("ran");
        assertThat(first.map(value -> orders.ifFree()).block()).isEqualTo("ran");
    }

    @ParameterizedTest
    @ValueSource(strings = {"task", "future", "nested"})
    void S16_aBlockingCallAfterTheFirstValueWaitsForTheRestOfTheWork(String rest) {
        Call first = new Call();
        Call second = new Call();
        second.gate.complete("done");
        Sinks.One<String> value = Sinks.one();
        CompletableFuture<Void> requested = new CompletableFuture<>();
        Mono<String> slow = switch (rest) {
            case "task" -> first.onScheduler();
            case "future" -> Mono.fromFuture(first::inThread);
            default -> orders.mono(first::onScheduler);
        };
        Flux<String> work = Flux.merge(slow, value.asMono().doOnRequest(count -> requested.complete(null)));
        CompletableFuture<String> result = orders.flux(() -> work)
                .next()
                .map(one -> orders.generic(second::work))
                .toFuture();
        first.begun.join();
        requested.join();
        Thread sender = new Thread(() -> value.tryEmitValue("first"));
        sender.start();
        await().until(() -> !sender.isAlive() || sender.getState() == Thread.State.WAITING);
        first.gate.complete("done");
        assertThat(result.join()).isEqualTo("done");
        assertThat(faults).hasValue(0);
    }

    @Test
    void aBlockingCallDoesNotWaitForTheFutureThatSentTheFirstValue() {
        CompletableFuture<String> value = new CompletableFuture<>();
        CompletableFuture<Void> requested = new CompletableFuture<>();
        Flux<String> work =
                Flux.merge(Mono.fromFuture(value), Mono.<String>never().doOnRequest(count -> requested.complete(null)));
        CompletableFuture<String> result =
                orders.flux(() -> work).next().map(one -> orders.ifFree()).toFuture();
        requested.join();
        value.complete("first");
        assertThat(result.join()).isEqualTo("ran");
    }

    @Test
    void aTimeoutOfTheApplicationNamesItsOwnOperator() {
        Mono<?> mono = Mono.never().publishOn(Schedulers.parallel());
        assertThatThrownBy(mono.timeout(Duration.ofMillis(1))::block).hasMessageContaining("'publishOn'");
        assertThatThrownBy(Flux.never().publishOn(Schedulers.parallel()).timeout(Duration.ofMillis(1))::blockLast)
                .hasMessageContaining("'publishOn'");
    }

    @Test
    void aTimeoutInsideTheWorkCancelsItsFuture() {
        CompletableFuture<String> slow = new CompletableFuture<>();
        Sinks.One<Long> timer = Sinks.one();
        Mono<String> late =
                Mono.fromFuture(slow).doOnRequest(timer::tryEmitValue).timeout(timer.asMono(), Mono.just("late"));
        assertThat(orders.mono(() -> late).block()).isEqualTo("late");
        assertThat(slow.handle((value, failure) -> slow.isCancelled()).join()).isTrue();
    }

    @Test
    void S9_aCancelledWorkWithdrawsItsOwnRequests() throws InterruptedException {
        try (Lease holder = client.lock("other").acquire()) {
            CompletableFuture<Lease> asked = client.lock(holder.name()).acquireAsync();
            CompletableFuture<Void> begun = new CompletableFuture<>();
            Disposable subscription = orders.mono(
                            () -> Mono.fromFuture(asked).map(Lease::name).doOnRequest(count -> begun.complete(null)))
                    .subscribe();
            begun.join();
            subscription.dispose();
            assertThat(asked.handle((lease, failure) -> asked.isCancelled()).join())
                    .isTrue();
        }
    }

    @Test
    void nestedCallsTakeTurnsInsteadOfWaitingForTheirCaller() {
        Call call = new Call();
        call.gate.complete("done");
        Mono<String> outer = orders.mono(() ->
                Flux.range(0, 50).flatMap(i -> orders.mono(call::onScheduler)).last());
        assertThat(outer.block()).isEqualTo("done");
        assertThat(isHeld()).isFalse();
    }

    /** Starts a call if {@code kind} is present. Otherwise acts on an earlier call, or lets its work end. */
    private record Step(Optional<Kind> kind, Optional<Action> action, int call) {}

    @Test
    void S16_randomSchedulesNeverOverlapAndLeaveNoLock() {
        Gen<Step> steps = random -> new Step(
                Optional.of(Gen.of(Kind.values()).next(random)).filter(kind -> random.nextInt(3) == 0),
                Optional.of(Gen.of(Action.values()).next(random)).filter(action -> random.nextBoolean()),
                random.nextInt(100));
        Property.of(LockFollowsWorkTest.class, steps.lists(5, 30)).check(Effort.times(40), this::play);
    }

    private void play(List<Step> steps) throws InterruptedException {
        List<Call> calls = new ArrayList<>();
        List<CompletableFuture<CompletableFuture<String>>> results = new ArrayList<>();
        for (Step step : steps) {
            if (step.kind.isPresent()) {
                Call call = new Call();
                boolean isNext = calls.stream().allMatch(earlier -> earlier.gate.isDone());
                calls.add(call);
                results.add(CompletableFuture.supplyAsync(() -> call.start(step.kind.get()), THREADS));
                if (isNext && step.call % 2 == 0) {
                    call.begun.join();
                }
            } else if (!calls.isEmpty()) {
                int index = step.call % calls.size();
                step.action.ifPresentOrElse(
                        action -> results.get(index).thenAccept(action::on),
                        () -> calls.get(index).gate.complete("done"));
            }
        }
        calls.forEach(call -> call.gate.complete("done"));
        results.forEach(
                result -> result.join().exceptionally(endedByCaller -> "").join());
        theLockBecomesFreeAndNoWorkRanWithoutIt();
    }
}
