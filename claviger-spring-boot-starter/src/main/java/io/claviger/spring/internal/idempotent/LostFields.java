package io.claviger.spring.internal.idempotent;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds a field of a result that the caller can read, but that Jackson does not see, because its accessor is
 * {@code amount()} instead of {@code getAmount()}. It follows the copy, so it never loads a lazy part that the JSON lacks.
 */
final class LostFields {
    private record Property(Field field, boolean mustComeBack) {}

    private static final ClassValue<List<Property>> PROPERTIES = new ClassValue<>() {
        @Override
        protected List<Property> computeValue(Class<?> type) {
            JsonAnnotations annotations = new JsonAnnotations(type);
            List<Property> properties = new ArrayList<>();
            ReflectionUtils.doWithFields(
                    type,
                    field -> properties.add(new Property(field, hasPlainAccessor(type, field))),
                    field -> !Modifier.isStatic(field.getModifiers())
                            && field.trySetAccessible()
                            && !annotations.hidesFromOutput(field));
            return properties;
        }
    };

    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());

    private LostFields() {}

    private static boolean hasPlainAccessor(Class<?> type, Field field) {
        Method accessor = ClassUtils.getMethodIfAvailable(type, field.getName());
        return !type.isRecord()
                && accessor != null
                && !ReflectionUtils.isObjectMethod(accessor)
                && !accessor.isAnnotationPresent(JsonIgnore.class);
    }

    /** @throws IllegalArgumentException if the copy lacks the value of such a field */
    static void check(@Nullable Object result, @Nullable Object copy) {
        new LostFields().compare(result, copy);
    }

    private void compare(@Nullable Object original, @Nullable Object copy) {
        if (original == null || copy == null || isScalar(copy) || !visited.add(copy)) {
            return;
        }
        if (original instanceof Optional<?> before && copy instanceof Optional<?> after) {
            compare(before.orElse(null), after.orElse(null));
        } else if (original instanceof Object[] before && copy instanceof Object[] after) {
            compare(Arrays.asList(before), Arrays.asList(after));
        } else if (original instanceof Map<?, ?> before && copy instanceof Map<?, ?> after) {
            if (!after.isEmpty()) {
                // A sorted map would fail on a key that has come back as a text.
                Map<?, ?> unsorted = new HashMap<>(before);
                after.forEach((key, value) -> compare(unsorted.get(key), value));
            }
        } else if (original instanceof Collection<?> before && copy instanceof Collection<?> after) {
            compareInOrder(before, after);
        } else if (copy.getClass().isInstance(original)) {
            PROPERTIES.get(copy.getClass()).forEach(property -> compare(property, original, copy));
        }
    }

    private void compareInOrder(Collection<?> original, Collection<?> copy) {
        if (!copy.isEmpty()
                && (copy instanceof List || copy instanceof LinkedHashSet)
                && copy.size() == original.size()) {
            Iterator<?> before = original.iterator();
            copy.forEach(after -> compare(before.next(), after));
        }
    }

    private void compare(Property property, Object original, Object copy) {
        Field field = property.field();
        Object before = ReflectionUtils.getField(field, original);
        Object after = ReflectionUtils.getField(field, copy);
        if (property.mustComeBack()
                && before != null
                && (isScalar(before) ? !before.equals(after) : HiddenFields.isUnset(field, after))
                && !HiddenFields.isUnset(field, before)) {
            throw new IllegalArgumentException("a repetition would get another value from " + field.getName() + "() of "
                    + copy.getClass().getSimpleName()
                    + ". Give that field @JsonProperty, or @JsonIgnore if it may be lost");
        }
        compare(before, after);
    }

    private static boolean isScalar(Object value) {
        return value instanceof String || value instanceof Enum || ClassUtils.isPrimitiveWrapper(value.getClass());
    }
}
