package io.claviger.spring.internal.advice;

import io.claviger.backend.UserCallbacks;
import io.claviger.spring.internal.method.OptionalLibraries;
import io.claviger.spring.internal.method.RunOnceJobCall;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;

/** Tells a run-once job whether its method itself has failed. It is the innermost advice, so no fallback hides that. */
final class FallbackDetector implements MethodInterceptor {
    private static final String JOB = FallbackDetector.class.getName();

    private final MethodInterceptor rest;

    /** @param rest calls the method */
    FallbackDetector(MethodInterceptor rest) {
        this.rest = rest;
    }

    /** Forwards the job of a blocking call. A publisher finds its job in the context of its subscriber. */
    static void watch(RunOnceJobCall job, ProxyMethodInvocation call) {
        call.setUserAttribute(JOB, job);
    }

    static Optional<RunOnceJobCall> jobOf(MethodInvocation call) {
        return Optional.ofNullable((RunOnceJobCall) ((ProxyMethodInvocation) call).getUserAttribute(JOB));
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        Optional<RunOnceJobCall> job = jobOf(call);
        if (job.isEmpty()) {
            Object result = rest.invoke(call);
            return OptionalLibraries.HAS_REACTOR ? Publishers.watched(result) : result;
        }
        try {
            Object result = rest.invoke(call);
            job.get().invoked(() -> failureOf(result));
            return result;
        } catch (Throwable failure) {
            job.get().invoked(() -> Optional.of(failure));
            throw failure;
        }
    }

    private static Optional<Throwable> failureOf(@Nullable Object result) {
        return result instanceof CompletableFuture<?> work
                        && work.toCompletableFuture().isCompletedExceptionally()
                ? Optional.of(UserCallbacks.cause(work.toCompletableFuture()
                        .handle((value, failure) -> failure)
                        .join()))
                : Optional.empty();
    }

    /** Used only if Reactor is on the class path. */
    private static final class Publishers {
        static @Nullable Object watched(@Nullable Object result) {
            if (result instanceof Mono<?> mono) {
                return mono.doOnEach(Publishers::report);
            }
            return result instanceof Flux<?> flux ? flux.doOnEach(Publishers::report) : result;
        }

        private static void report(Signal<?> signal) {
            Optional<Throwable> failure = Optional.ofNullable(signal.getThrowable());
            signal.getContextView()
                    .<RunOnceJobCall>getOrEmpty(RunOnceJobCall.class)
                    .ifPresent(job -> job.invoked(() -> failure));
        }
    }
}
