package io.claviger.spring.internal.reactive;

import io.claviger.backend.GrantFuture;
import java.lang.reflect.Field;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import org.springframework.util.ReflectionUtils;
import reactor.core.CoreSubscriber;
import reactor.core.Scannable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxOperator;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoOperator;
import reactor.core.publisher.Operators;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Finds the running parts of an {@link InFlightReactiveWork}: its signals, its tasks on Reactor's schedulers, and its
 * futures.
 *
 * <p>A thread that runs a part is marked, and the tasks that it schedules inherit the mark. A thread of another library
 * has no mark, so the operators that begin a task, a future or a transaction take it from the subscriber's context.
 * Outside of a locked method, the two hooks pass everything through.
 */
public final class ReactorTrackingHooks {
    private static final String HOOK = "claviger";

    /** The context of the part that the thread runs. */
    private static final ThreadLocal<@Nullable ContextView> MARK = new ThreadLocal<>();

    /** The classes of these operators are not public. */
    private static final Pattern OPERATORS = Pattern.compile(
            "reactor\\.core\\.publisher\\.(Mono|Flux)(SubscribeOn(Callable|Value)?|PublishOn|UsingWhen|CompletionStage)");

    private static final ClassValue<Boolean> IS_TRACKED = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return OPERATORS.matcher(type.getName()).matches();
        }
    };

    private ReactorTrackingHooks() {}

    /** Installs the hooks. Operators that were assembled before are not tracked. A second call has no effect. */
    public static void install() {
        Hooks.onEachOperator(HOOK, operator -> IS_TRACKED.get(operator.getClass()) ? tracked(operator) : operator);
        Schedulers.onScheduleHook(HOOK, ReactorTrackingHooks::inherit);
    }

    /** Returns the context of the part that this thread runs. */
    static Optional<ContextView> mark() {
        return Optional.ofNullable(MARK.get());
    }

    /** Runs code as a part of the work in a context. If there is none, or if it has ended, the code runs all the same. */
    static void run(ContextView context, Runnable part) {
        Thread thread = Thread.currentThread();
        Optional<InFlightReactiveWork> entered =
                InFlightReactiveWork.of(context).filter(work -> work.enterWith(thread));
        ContextView before = MARK.get();
        MARK.set(entered.isPresent() ? context : null);
        try {
            part.run();
        } finally {
            MARK.set(before);
            entered.ifPresent(work -> work.leaveWith(thread));
        }
    }

    private static Runnable inherit(Runnable task) {
        ContextView context = MARK.get();
        if (context == null) {
            return task;
        }
        return () -> run(context, () -> {
            // The task was disposed at the moment of its start, and the lock is released.
            boolean isTooLate = MARK.get() == null
                    && Thread.currentThread().isInterrupted()
                    && InFlightReactiveWork.of(context)
                            .filter(InFlightReactiveWork::isCancelled)
                            .isPresent();
            if (!isTooLate) {
                task.run();
            }
        });
    }

    private static Publisher<Object> tracked(Publisher<Object> operator) {
        if (operator instanceof Mono<Object> mono) {
            return new MonoOperator<Object, Object>(mono) {
                @Override
                public void subscribe(CoreSubscriber<? super Object> actual) {
                    subscribeTracked(mono, actual);
                }

                @Override
                public String stepName() {
                    return Scannable.from(mono).stepName();
                }
            };
        }
        return new FluxOperator<Object, Object>((Flux<Object>) operator) {
            @Override
            public void subscribe(CoreSubscriber<? super Object> actual) {
                subscribeTracked(operator, actual);
            }

            @Override
            public String stepName() {
                return Scannable.from(operator).stepName();
            }
        };
    }

    private static void subscribeTracked(Publisher<Object> operator, CoreSubscriber<? super Object> actual) {
        Context context = actual.currentContext();
        if (InFlightReactiveWork.of(context).isEmpty()) {
            operator.subscribe(actual);
        } else {
            run(context, () -> operator.subscribe(new OperatorSubscriber(actual, context, operator)));
        }
    }

    /** Forwards signals as parts of a work. */
    abstract static class TrackingSubscriber implements CoreSubscriber<Object>, Subscription {
        private final CoreSubscriber<? super Object> actual;
        private final Context context;
        private volatile Subscription upstream = Operators.emptySubscription();

        TrackingSubscriber(CoreSubscriber<? super Object> actual, Context context) {
            this.actual = actual;
            this.context = context;
        }

        /** Sends a signal to the subscriber. */
        abstract void signal(Runnable delivery);

        @Override
        public Context currentContext() {
            return context;
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            upstream = subscription;
            signal(() -> actual.onSubscribe(this));
        }

        @Override
        public void onNext(Object value) {
            signal(() -> actual.onNext(value));
        }

        @Override
        public void onError(Throwable failure) {
            signal(() -> actual.onError(failure));
        }

        @Override
        public void onComplete() {
            signal(actual::onComplete);
        }

        @Override
        public void request(long count) {
            run(context, () -> upstream.request(count));
        }

        @Override
        public void cancel() {
            run(context, upstream::cancel);
        }
    }

    /** Tracks an operator inside a work. */
    private static final class OperatorSubscriber extends TrackingSubscriber {
        private final Publisher<?> operator;
        private volatile boolean muted;

        OperatorSubscriber(CoreSubscriber<? super Object> actual, Context context, Publisher<?> operator) {
            super(actual, context);
            this.operator = operator;
        }

        @Override
        void signal(Runnable delivery) {
            run(currentContext(), () -> {
                if (!muted) {
                    delivery.run();
                }
            });
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            CompletionStage<?> future = futureOf(operator);
            if (future != null) {
                InFlightReactiveWork.of(currentContext()).orElseThrow().watch(future);
            }
            super.onSubscribe(subscription);
        }

        @Override
        public void onNext(Object value) {
            if (muted) {
                Operators.onDiscard(value, currentContext());
            } else {
                super.onNext(value);
            }
        }

        @Override
        public void cancel() {
            InFlightReactiveWork work =
                    InFlightReactiveWork.of(currentContext()).orElseThrow();
            if (!work.isCancelled()) {
                super.cancel();
                return;
            }
            // Some operators still send a value after a cancellation. It would start code without the lock.
            muted = true;
            CompletionStage<?> future = futureOf(operator);
            if (future == null || !work.enter()) {
                super.cancel();
            } else {
                // Cancelling the future would not stop its work, but hide its end.
                future.whenComplete((value, failure) -> work.leave());
                request(1);
            }
        }

        /** Returns the future of {@code Mono.fromFuture}; null for other operators, and for a lock request. */
        private static @Nullable CompletionStage<?> futureOf(Publisher<?> operator) {
            Field field = ReflectionUtils.findField(operator.getClass(), null, CompletionStage.class);
            if (field == null || !field.trySetAccessible()) {
                return null;
            }
            Object future = ReflectionUtils.getField(field, operator);
            return future instanceof GrantFuture ? null : (CompletionStage<?>) future;
        }
    }
}
