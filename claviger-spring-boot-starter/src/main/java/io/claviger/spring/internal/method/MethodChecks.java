package io.claviger.spring.internal.method;

import io.claviger.spring.Idempotent;
import io.claviger.spring.Locked;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;

/** The checks at the start that {@link Locked} and {@link Idempotent} share. Each throws an {@link InvalidSettingException}. */
public final class MethodChecks {
    private MethodChecks() {}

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
        if (!OptionalLibraries.isPresent("io.claviger.fence.Receipts")
                || !OptionalLibraries.isPresent("org.springframework.jdbc.datasource.DataSourceUtils")) {
            throw new InvalidSettingException(
                    LockedMethod.location(method) + " has a receipt, which needs two more libraries.",
                    "Add io.claviger:claviger-fence and spring-boot-starter-jdbc to the dependencies of the application.");
        }
    }
}
