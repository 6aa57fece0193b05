package io.claviger.spring.internal.idempotent;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;
import org.springframework.core.io.InputStreamSource;
import org.springframework.util.ObjectUtils;

/**
 * Decides on the fields of a request that are hidden from JSON. Such a field can be an account from the path, which must
 * be compared, as well as the ID of a trace, which must not. So the method has to name it as soon as it has a value.
 */
record HiddenFields(List<String> compare, List<String> ignore) {
    private static final List<Class<?>> POINTS_IN_TIME =
            List.of(Instant.class, OffsetDateTime.class, ZonedDateTime.class, LocalDateTime.class, Date.class);

    /** @throws IllegalArgumentException if only the method's author can know */
    boolean counts(Field field, @Nullable Object value) {
        String name = field.getName();
        if (ignore.contains(name) || compare.contains(name)) {
            return compare.contains(name);
        }
        // Only a client sends a file, and a hidden point in time is that of the arrival.
        if (isUpload(ResolvableType.forField(field))) {
            return true;
        }
        Object content = value instanceof Optional<?> optional ? optional.orElse(null) : value;
        boolean isTime = POINTS_IN_TIME.stream().anyMatch(time -> time.isInstance(content));
        if (isUnset(field, value)
                || (isTime && !new JsonAnnotations(field.getDeclaringClass()).mayBeFilledByClient(field))) {
            return false;
        }
        throw new IllegalArgumentException("the field '" + name + "' of "
                + field.getDeclaringClass().getSimpleName()
                + " is hidden from JSON, but has a value. If a retry must have"
                + " the same one, write compare = \"" + name + "\". If it may differ, write ignore = \"" + name + "\"");
    }

    private static boolean isUpload(ResolvableType type) {
        return Stream.concat(Stream.of(type, type.getComponentType()), Stream.of(type.getGenerics()))
                .anyMatch(each -> InputStreamSource.class.isAssignableFrom(each.toClass()));
    }

    /** Returns whether a value is null, empty, or the default of a primitive field. */
    static boolean isUnset(Field field, @Nullable Object value) {
        return ObjectUtils.isEmpty(value)
                || ObjectUtils.nullSafeEquals(value, Array.get(Array.newInstance(field.getType(), 1), 0));
    }
}
