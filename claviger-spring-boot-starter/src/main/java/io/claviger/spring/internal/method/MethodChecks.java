package io.claviger.spring.internal.method;

import io.claviger.spring.Idempotent;
import io.claviger.spring.Locked;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.springframework.core.ResolvableType;

/** The checks at the start that {@link Locked} and {@link Idempotent} share. Each throws an {@link InvalidSettingException}. */
public final class MethodChecks {
    /** The results whose work begins when the caller, or Spring MVC, uses them. */
    private static final Set<String> LAZY = Set.of(
            "java.util.concurrent.Callable",
            "java.util.stream.BaseStream",
            "java.util.stream.DoubleStream",
            "java.util.stream.IntStream",
            "java.util.stream.LongStream",
            "java.util.stream.Stream",
            "java.util.Iterator",
            "kotlin.sequences.Sequence",
            "org.springframework.web.context.request.async.WebAsyncTask",
            "org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody");

    private static final Set<String> WRAPPERS = Set.of(
            "java.util.Optional", "org.springframework.http.HttpEntity", "org.springframework.http.ResponseEntity");

    private MethodChecks() {}

    /** Checks that a result, or the body of a response, does no work after the release of the lock. */
    static void requireEagerResult(Method method) {
        ResolvableType result = ResolvableType.forMethodReturnType(method);
        boolean isWrapped = WRAPPERS.contains(result.toClass().getName());
        Class<?> content = (isWrapped ? result.getGeneric() : result).toClass();
        if (LAZY.contains(content.getName()) || (isWrapped && ReturnTypeKind.isAsynchronous(content))) {
            throw new InvalidSettingException(
                    LockedMethod.location(method) + " returns a " + content.getSimpleName()
                            + ", whose work would run after the release of the lock.",
                    "Return the finished result, such as a List. A Mono, a Flux or a CompletableFuture keeps the lock if it is the return type itself.");
        }
    }

    public static void requireInterceptable(Method method) {
        int modifiers = method.getModifiers() | (method.getDeclaringClass().getModifiers() & Modifier.FINAL);
        if (Modifier.isPrivate(modifiers) || Modifier.isFinal(modifiers) || Modifier.isStatic(modifiers)) {
            throw new InvalidSettingException(
                    LockedMethod.location(method)
                            + " would not be locked: Spring cannot intercept a private, final or static method,"
                            + " or a final class.",
                    "Make the method public and not final (in Kotlin: open), or call LockClient.runLocked in it.");
        }
    }

    /** Checks that the work of a method ends with its call, and that the libraries for receipts are present. */
    public static void requireFitForReceipt(Method method) {
        Class<?> result = method.getReturnType();
        if (ReturnTypeKind.of(method) != ReturnTypeKind.DIRECT
                || Future.class.isAssignableFrom(result)
                || ReturnTypeKind.isAsynchronous(result)
                || CompletionStage.class.isAssignableFrom(result)) {
            throw new InvalidSettingException(
                    LockedMethod.location(method) + " has a receipt, but is asynchronous.",
                    "Move the transaction into a blocking method of another bean, and call that from this one.");
        }
        if (!OptionalLibraries.HAS_FENCE || !OptionalLibraries.HAS_JDBC) {
            throw new InvalidSettingException(
                    LockedMethod.location(method) + " has a receipt, which needs two more libraries.",
                    "Add io.claviger:claviger-fence and spring-boot-starter-jdbc to the dependencies of the application.");
        }
    }
}
