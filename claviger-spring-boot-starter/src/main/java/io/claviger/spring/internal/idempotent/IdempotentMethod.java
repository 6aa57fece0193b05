package io.claviger.spring.internal.idempotent;

import io.claviger.spring.Idempotent;
import io.claviger.spring.internal.method.InvalidSettingException;
import io.claviger.spring.internal.method.LockNameTemplate;
import io.claviger.spring.internal.method.LockedMethod;
import io.claviger.spring.internal.method.MethodChecks;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.GenericTypeResolver;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/** A method with {@link Idempotent}, checked when the application starts. Thread-safe. */
public final class IdempotentMethod {
    private final String location;
    private final LockNameTemplate key;
    private final Optional<LockNameTemplate> request;
    private final Optional<Duration> maxWait;
    private final Optional<Type> resultType;
    private final Supplier<Json> json;
    private final SingletonSupplier<RequestHasher> hashers;

    /**
     * Reads the settings of a method.
     *
     * @param bean the class of the bean, which may fix the type variables of an inherited method
     * @param json is not asked before the first call, because a post-processor must not create beans
     * @throws InvalidSettingException if the method cannot have a receipt, or if a setting is not allowed
     */
    public IdempotentMethod(
            Method method,
            Class<?> bean,
            Idempotent settings,
            UnaryOperator<String> placeholders,
            BeanFactory beans,
            Supplier<Json> json) {
        this.location = LockedMethod.location(method);
        this.json = json;
        this.hashers = SingletonSupplier.of(() -> new RequestHasher(json.get()));
        MethodChecks.requireInterceptable(method);
        MethodChecks.requireFitForReceipt(method);
        try {
            this.key = key(new LockNameTemplate(placeholders.apply(settings.value()), "key", method, beans));
            this.request = Optional.of(settings.request())
                    .filter(expression -> !expression.isBlank())
                    .map(expression -> new LockNameTemplate("{" + expression + "}", "request", method, beans));
            if (request.filter(expression -> !expression.outline().equals("{}")).isPresent()) {
                throw new IllegalArgumentException("'request' is one expression, such as #booking or {#id, #booking}");
            }
            this.maxWait = LockedMethod.duration(settings.maxWait(), placeholders);
            this.resultType = resultType(method, bean);
        } catch (IllegalArgumentException invalid) {
            throw new InvalidSettingException(
                    location + ": " + invalid.getMessage(), "Correct the annotation or the method.");
        }
        if ((request.isPresent() || resultType.isPresent()) && !Json.isAvailable()) {
            throw new InvalidSettingException(
                    location + " needs Jackson for its request and its result.",
                    "Add spring-boot-starter-json to the dependencies of the application.");
        }
    }

    private static LockNameTemplate key(LockNameTemplate template) {
        if (template.isConstant()) {
            throw new IllegalArgumentException(
                    "the key has no expression, so only the first call would ever run. Write it like booking/{#user}/{#key}");
        }
        if (template.concatenates()) {
            throw new IllegalArgumentException(
                    "values that are joined with + can give two users one key. Give each value its own braces");
        }
        return template;
    }

    private static Optional<Type> resultType(Method method, Class<?> bean) {
        Type type = GenericTypeResolver.resolveType(method.getGenericReturnType(), bean);
        if (type instanceof TypeVariable) {
            throw new IllegalArgumentException(
                    "a stored result cannot be read as " + type + ". Declare a class as the return type");
        }
        if (method.getReturnType().getName().matches("org\\.springframework\\.http\\.\\w+Entity")) {
            throw new IllegalArgumentException(
                    "an HTTP response cannot be stored. Return its body, and let the controller add the status");
        }
        return ClassUtils.isVoidType(method.getReturnType()) ? Optional.empty() : Optional.of(type);
    }

    /** Returns the template of the key without its expressions. Methods with the same one share their receipts. */
    public String outline() {
        return key.outline();
    }

    /** Returns how long a call waits for its lock; empty if there is no limit. */
    public Optional<Duration> maxWait() {
        return maxWait;
    }

    /** @throws IllegalArgumentException if the key or the hash cannot be computed */
    public IdempotentCall call(@Nullable Object[] arguments) {
        IdempotencyKey evaluated = IdempotencyKey.of(key, arguments);
        Optional<String> hash = request.map(expression -> hash(expression, evaluated, arguments));
        return new IdempotentCall(location, evaluated, hash, resultType.map(type -> new ResultCodec(json.get(), type)));
    }

    private String hash(LockNameTemplate expression, IdempotencyKey evaluated, @Nullable Object[] arguments) {
        RequestHasher hasher = hashers.obtain();
        try {
            return expression
                    .values(arguments, (name, value) -> hasher.hash(evaluated, value))
                    .get(0);
        } catch (RuntimeException failed) {
            throw new IllegalArgumentException(
                    location + " cannot compare its request. Name only plain data in 'request'. The reason: "
                            + failed.getMessage(),
                    failed);
        }
    }
}
