package io.claviger.spring.internal.reactive;

import io.claviger.spring.internal.method.MethodLockRequest;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import kotlin.Unit;
import kotlin.coroutines.AbstractCoroutineContextElement;
import kotlin.coroutines.Continuation;
import kotlin.coroutines.CoroutineContext;
import kotlinx.coroutines.Job;
import kotlinx.coroutines.ThreadContextElement;
import kotlinx.coroutines.flow.Flow;
import kotlinx.coroutines.reactive.ReactiveFlowKt;
import kotlinx.coroutines.reactor.ReactorFlowKt;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import reactor.core.publisher.Flux;

/**
 * Locks Kotlin's suspend functions and flows as publishers. Used only if kotlinx-coroutines-reactor is on the class
 * path. Spring then runs a suspend function as a {@code Mono}, and awaits the {@code Mono} that an interceptor returns.
 */
public final class CoroutineLockAdapter {
    private CoroutineLockAdapter() {}

    public static Object suspending(MethodLockRequest request, ProxyMethodInvocation call) {
        return ReactiveLockOperator.mono(request, call, work -> {
            @Nullable Object[] arguments = call.getArguments().clone();
            int last = arguments.length - 1;
            Continuation<?> caller = (Continuation<?>) Objects.requireNonNull(arguments[last]);
            arguments[last] = new ContextOnlyContinuation(caller.getContext().plus(new CoroutineTracker(work)));
            return call.invocableClone(arguments).proceed();
        });
    }

    @SuppressWarnings("unchecked") // The elements are only forwarded.
    public static Object flow(MethodLockRequest request, ProxyMethodInvocation call) {
        return ReactiveFlowKt.asFlow(ReactiveLockOperator.flux(request, call, work -> {
            Object flow = Objects.requireNonNull(call.invocableClone().proceed(), "the method has returned no flow");
            return ReactorFlowKt.asFlux((Flow<Object>) flow, new CoroutineTracker(work));
        }));
    }

    /** Applies an operator for a {@code Flux} to a flow, which still runs as a part of its subscriber's work. */
    @SuppressWarnings("unchecked") // The elements are only forwarded.
    public static Object transformed(Object flow, UnaryOperator<Object> operator) {
        Flux<Object> tracked = Flux.deferContextual(context -> ReactorFlowKt.asFlux(
                (Flow<Object>) flow,
                new CoroutineTracker(InFlightReactiveWork.of(context).orElseGet(InFlightReactiveWork::new))));
        return ReactiveFlowKt.asFlow((Flux<Object>) operator.apply(tracked));
    }

    /** The last argument of a suspend function. Spring starts a coroutine of its own, and takes only the context. */
    private record ContextOnlyContinuation(CoroutineContext context) implements Continuation<Object> {
        @Override
        public CoroutineContext getContext() {
            return context;
        }

        @Override
        public void resumeWith(Object result) {
            throw new IllegalStateException("a suspend function with @Locked was called without Spring's coroutine");
        }
    }

    /** Counts each coroutine as a part of the work until it is complete. A cancelled one runs until it next suspends. */
    private static final class CoroutineTracker extends AbstractCoroutineContextElement
            implements ThreadContextElement<Unit> {
        private static final CoroutineContext.Key<CoroutineTracker> KEY = new CoroutineContext.Key<>() {};

        private final InFlightReactiveWork work;
        private final Set<Job> running = ConcurrentHashMap.newKeySet();

        CoroutineTracker(InFlightReactiveWork work) {
            super(KEY);
            this.work = work;
        }

        @Override
        public Unit updateThreadContext(CoroutineContext context) {
            Job job = context.get(Job.Key);
            if (job != null && !running.contains(job) && work.enter()) {
                running.add(job);
                job.invokeOnCompletion(failure -> {
                    running.remove(job);
                    work.leave();
                    return Unit.INSTANCE;
                });
            }
            return Unit.INSTANCE;
        }

        @Override
        public void restoreThreadContext(CoroutineContext context, Unit before) {}
    }
}
