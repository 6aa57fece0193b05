package io.claviger.spring.internal.method;

import java.lang.reflect.Method;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ReactiveAdapterRegistry;

/** The way in which a method delivers its result. Reactor and Kotlin need not be on the class path. */
public enum ReturnTypeKind {
    /** A value or a future: the method runs in the thread of its caller. */
    DIRECT,
    MONO,
    FLUX,
    SUSPENDING,
    FLOW;

    public static ReturnTypeKind of(Method method) {
        if (KotlinDetector.isSuspendingFunction(method)) {
            return SUSPENDING;
        }
        return switch (method.getReturnType().getName()) {
            case "reactor.core.publisher.Mono" -> MONO;
            case "reactor.core.publisher.Flux" -> FLUX;
            case "kotlinx.coroutines.flow.Flow" -> FLOW;
            default -> DIRECT;
        };
    }

    /** Returns whether Spring knows a type as an asynchronous result. */
    static boolean isAsynchronous(Class<?> result) {
        return ReactiveAdapterRegistry.getSharedInstance().getAdapter(result) != null;
    }
}
