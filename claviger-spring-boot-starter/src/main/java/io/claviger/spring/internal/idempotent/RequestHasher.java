package io.claviger.spring.internal.idempotent;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Computes the hash of a request. Receipts outlive deployments, so the hashed text is part of their stored form.
 *
 * <p>The JSON of the request would not do: it lacks write-only and masked properties, has computed ones, and shows a set in
 * the order of one JVM. So this class reads the fields of beans, and asks Jackson only for values with a serializer of their own.
 */
final class RequestHasher {
    private static final int MAX_DEPTH = 100;
    private static final String NULL = "null";
    private static final Map<Class<?>, List<Field>> FIELDS = new ConcurrentReferenceHashMap<>();

    private final Json json;

    RequestHasher(Json json) {
        this.json = json;
    }

    /** The key is included, so that equal requests, which may contain passwords, do not show in the table. */
    String hash(IdempotencyKey key, @Nullable Object request) {
        return sha256(quoted(key.parts()) + text(request, 0));
    }

    /** Hashes the characters in UTF-16, where an unpaired surrogate stays distinct. */
    static String sha256(String text) {
        ByteBuffer bytes = ByteBuffer.allocate(Character.BYTES * text.length());
        bytes.asCharBuffer().put(text);
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes.array()));
        } catch (NoSuchAlgorithmException everyJvmHasIt) {
            throw new AssertionError(everyJvmHasIt);
        }
    }

    private static String quoted(String text) {
        return text.length() + ":" + text;
    }

    private String text(@Nullable Object value, int depth) {
        if (depth > MAX_DEPTH) {
            throw new IllegalArgumentException("it contains itself, or has more than " + MAX_DEPTH + " levels");
        }
        if (value == null) {
            return NULL;
        } else if (value instanceof Optional<?> optional) {
            return text(optional.orElse(null), depth + 1);
        }
        return scalar(value).orElseGet(() -> composite(value, depth + 1));
    }

    @SuppressWarnings("JavaUtilDate") // The application has chosen the type.
    private static Optional<String> scalar(Object value) {
        if (value instanceof Number && value.toString().matches("-?[0-9.]+(E[-+]?[0-9]+)?")) {
            return Optional.of(
                    new BigDecimal(value.toString()).stripTrailingZeros().toString());
        } else if (value instanceof Boolean) {
            return Optional.of(value.toString());
        } else if (value instanceof Date date) {
            return scalar(date.getTime());
        } else if (value instanceof Enum<?> constant) {
            return scalar(constant.name());
        } else if (value instanceof byte[] bytes) {
            return scalar(Base64.getEncoder().encodeToString(bytes));
        }
        boolean isText =
                value instanceof CharSequence || value instanceof TemporalAccessor || value instanceof TemporalAmount;
        return isText ? Optional.of(quoted(value.toString())) : Optional.empty();
    }

    private String composite(Object value, int depth) {
        Class<?> type = value.getClass();
        if (type.isArray()) {
            return composite(Arrays.asList(ObjectUtils.toObjectArray(value)), depth);
        } else if (value instanceof Collection<?> elements) {
            List<String> texts = new ArrayList<>();
            elements.forEach(element -> texts.add(text(element, depth)));
            if (value instanceof Set) {
                Collections.sort(texts);
            }
            return "[" + String.join(",", texts) + "]";
        }
        List<String> properties = new ArrayList<>();
        if (value instanceof Map<?, ?> map) {
            map.forEach((key, content) -> add(properties, key, content, depth));
        } else if (json.isBean(type)) {
            for (Field field : FIELDS.computeIfAbsent(type, RequestHasher::fieldsOf)) {
                add(properties, field.getName(), ReflectionUtils.getField(field, value), depth);
            }
            add(properties, "@type", isVariant(type) ? type.getSimpleName() : null, depth);
        } else {
            return text(json.tree(json.write(value, type)), depth);
        }
        Collections.sort(properties);
        return "{" + String.join(",", properties) + "}";
    }

    private void add(List<String> properties, @Nullable Object name, @Nullable Object value, int depth) {
        String text = text(value, depth);
        if (!text.equals(NULL)) {
            properties.add(text(name, depth) + "=" + text);
        }
    }

    /** A deposit and a withdrawal can differ only in their classes. */
    private static boolean isVariant(Class<?> type) {
        Class<?> parent = type.getSuperclass();
        return AnnotationUtils.findAnnotation(type, JsonTypeInfo.class) != null
                || (parent != null && parent.isSealed())
                || Stream.of(type.getInterfaces()).anyMatch(Class::isSealed);
    }

    private static List<Field> fieldsOf(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        ReflectionUtils.doWithFields(
                type,
                fields::add,
                field -> !field.isSynthetic()
                        && (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                        && !isNeverRead(type, field));
        for (Field field : fields) {
            if (!field.trySetAccessible()) {
                throw new IllegalArgumentException("the fields of " + type.getName() + " cannot be read");
            }
        }
        return fields;
    }

    /** Returns whether the application, and not its client, sets a field. An annotated setter overrules {@code @JsonIgnore}. */
    private static boolean isNeverRead(Class<?> type, Field field) {
        JsonProperty property = field.getAnnotation(JsonProperty.class);
        JsonIgnore ignored = field.getAnnotation(JsonIgnore.class);
        Predicate<Method> setsIt = method -> method.isAnnotationPresent(JsonAnySetter.class)
                ? Map.class.isAssignableFrom(field.getType())
                : method.getName().equalsIgnoreCase("set" + field.getName())
                        && (method.isAnnotationPresent(JsonProperty.class)
                                || method.isAnnotationPresent(JsonSetter.class));
        return field.isAnnotationPresent(JsonBackReference.class)
                || (property != null && property.access() == JsonProperty.Access.READ_ONLY)
                || (ignored != null
                        && ignored.value()
                        && Stream.of(ReflectionUtils.getAllDeclaredMethods(type))
                                .noneMatch(setsIt));
    }
}
