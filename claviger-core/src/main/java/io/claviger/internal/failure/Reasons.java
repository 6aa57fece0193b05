package io.claviger.internal.failure;

import java.io.Serializable;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Attaches a typed reason to an exception of the API, so that Claviger's own code need not read its message.
 *
 * <p>The reason is a suppressed exception without a stack trace. So the class, the message and the cause of the exception,
 * on which users' programs may rely, do not depend on it.
 */
public final class Reasons {
    private Reasons() {}

    /** Attaches a reason to a new exception, and returns that exception. */
    public static <T extends Throwable> T attach(T failure, Enum<?> reason) {
        return attach(failure, reason, null);
    }

    /** Attaches a reason with further facts, which {@link #find} returns by their type. */
    static <T extends Throwable> T attach(T failure, Enum<?> reason, @Nullable Serializable details) {
        failure.addSuppressed(new Reason(reason, details));
        return failure;
    }

    /** Returns whether the exception or one of its causes has this reason. */
    public static boolean has(Throwable failure, Enum<?> reason) {
        return find(failure, reason.getDeclaringClass()).filter(reason::equals).isPresent();
    }

    /** Returns the first reason of a type, of the exception or of its causes. */
    static <E> Optional<E> find(Throwable failure, Class<E> type) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            for (Throwable suppressed : cause.getSuppressed()) {
                if (suppressed instanceof Reason reason && type.isInstance(reason.value)) {
                    return Optional.of(type.cast(reason.value));
                }
                if (suppressed instanceof Reason reason && type.isInstance(reason.details)) {
                    return Optional.ofNullable(type.cast(reason.details));
                }
            }
        }
        return Optional.empty();
    }

    private static final class Reason extends Exception {
        private static final long serialVersionUID = 1L;

        private final Enum<?> value;
        private final @Nullable Serializable details;

        Reason(Enum<?> value, @Nullable Serializable details) {
            super(value.name(), null, false, false);
            this.value = value;
            this.details = details;
        }
    }
}
