package io.claviger.spring.internal.method;

import io.claviger.kv.Value;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;

/** Translates between the result of a run-once method and the text that its record keeps for later calls. */
final class JobResultCodec {
    private static final Set<String> VOID_TYPES = Set.of("void", "java.lang.Void", "kotlin.Unit");

    private final boolean isFuture;
    private final boolean isOptional;
    private final boolean isText;

    /**
     * Reads the return type of a method.
     *
     * @throws IllegalArgumentException if it has no value for a job that has succeeded before
     */
    JobResultCodec(Method method) {
        ReturnTypeKind kind = ReturnTypeKind.of(method);
        ResolvableType declared = ResolvableType.forMethodParameter(new MethodParameter(method, -1));
        Class<?> type = declared.toClass();
        this.isFuture = type == CompletableFuture.class || type == CompletionStage.class;
        boolean isPlain = kind == ReturnTypeKind.SUSPENDING || (kind == ReturnTypeKind.DIRECT && !isFuture);
        ResolvableType value = isPlain ? declared : declared.getGeneric();
        this.isOptional = value.toClass() == Optional.class && kind == ReturnTypeKind.DIRECT;
        Class<?> content = (isOptional ? value.getGeneric() : value).toClass();
        this.isText = content == String.class && kind != ReturnTypeKind.FLUX && kind != ReturnTypeKind.FLOW;
        if (!isPlain || isOptional) {
            checkNotAsynchronous(content);
        }
        if (kind == ReturnTypeKind.SUSPENDING && !KotlinTypes.acceptsNull(method)) {
            throw new IllegalArgumentException(
                    "the function has nothing to return when the job has succeeded before. Make its result nullable");
        }
        boolean isEmpty = VOID_TYPES.contains(content.getName()) || (isFuture && content == Object.class);
        if (kind == ReturnTypeKind.DIRECT && !isEmpty && !isOptional && !isText) {
            throw new IllegalArgumentException("the method has no " + content.getSimpleName()
                    + " to return when the job has succeeded before. Return void, a String or an Optional, or a"
                    + " CompletableFuture of one of these");
        }
    }

    private static void checkNotAsynchronous(Class<?> content) {
        if (Future.class.isAssignableFrom(content)
                || CompletionStage.class.isAssignableFrom(content)
                || ReturnTypeKind.isAsynchronous(content)) {
            throw new IllegalArgumentException("the result contains a " + content.getSimpleName()
                    + ", whose work would outlast the record of the success. Return that result itself");
        }
    }

    /** Returns the text to keep of the value of a method, its future or its {@code Mono}. */
    Optional<String> encode(@Nullable Object value) {
        Optional<?> content = value instanceof Optional<?> optional ? optional : Optional.ofNullable(value);
        return content.filter(any -> isText).map(String.class::cast);
    }

    /** Returns the result of a call that does not run. For a publisher, this is its value, or null if it has none. */
    @Nullable
    Object decode(Optional<Value> stored) {
        Optional<String> text = stored.filter(any -> isText).map(Value::asText);
        Object value = isOptional ? text : text.orElse(null);
        return isFuture ? CompletableFuture.completedFuture(value) : value;
    }
}
