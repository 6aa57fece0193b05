package io.claviger.spring.internal.method;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Tells a value, whose text identifies it, from an object such as an entity, whose text may show its state. The code of
 * {@code toString} cannot be inspected, so only the values of the JDK and the wrappers of one such value are stable.
 */
public final class StableValues {
    private static final int MAX_WRAPPERS = 8;

    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            List<Field> fields = new ArrayList<>();
            ReflectionUtils.doWithFields(
                    type,
                    fields::add,
                    field -> !field.isSynthetic()
                            && (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0);
            return fields;
        }
    };

    private StableValues() {}

    public static boolean isStable(Object value) {
        return isStable(value, 0);
    }

    private static boolean isStable(@Nullable Object value, int wrappers) {
        if (value == null) {
            return true;
        }
        Class<?> type = value.getClass();
        if (isPlain(type)) {
            // Their texts depend on the time zone of the host.
            return type != Date.class && !type.getName().equals("java.sql.Timestamp") && !(value instanceof Calendar);
        }
        List<Field> fields = FIELDS.get(type);
        return fields.size() <= 1
                && wrappers < MAX_WRAPPERS
                && !Proxy.isProxyClass(type)
                && fields.stream()
                        .filter(Field::trySetAccessible)
                        .allMatch(only -> isStable(ReflectionUtils.getField(only, value), wrappers + 1));
    }

    /** Returns whether no value of a declared class can be a part of a name, whatever its subclass. */
    static boolean excludes(Class<?> declared) {
        return !isPlain(declared)
                && !isAny(declared, Record.class, Collection.class, Map.class, Map.Entry.class)
                && FIELDS.get(declared).size() > 1;
    }

    /** Returns whether a class has several fields, and is neither an entity nor a user. */
    static boolean isRequest(Class<?> declared) {
        return !isPlain(declared)
                && FIELDS.get(declared).size() > 1
                && !MergedAnnotations.from(declared).isPresent("jakarta.persistence.Entity")
                && ClassUtils.getAllInterfacesForClassAsSet(declared).stream()
                        .noneMatch(parent -> parent.getName().matches("(java|org\\.springframework)\\.security\\..*"));
    }

    private static boolean isPlain(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        return loader == null
                || loader == ClassLoader.getPlatformClassLoader()
                || isAny(type, CharSequence.class, Number.class, Enum.class);
    }

    private static boolean isAny(Class<?> type, Class<?>... parents) {
        return Stream.of(parents).anyMatch(parent -> parent.isAssignableFrom(type));
    }

    /**
     * @param expression gives the value that is of this class, or contains it
     * @param keepsText whether {@code toString()} of that value is the text that a name has had so far
     */
    public static IllegalArgumentException refusal(Class<?> type, String expression, boolean keepsText) {
        String value = expression.contains(" ") ? "(" + expression + ")" : expression;
        return new IllegalArgumentException("the text of a " + ClassUtils.getShortName(ClassUtils.getUserClass(type))
                + " may differ between two calls for the same thing, so it cannot be a part of a name or a key. "
                + (keepsText
                        ? "If it never differs, write " + value
                                + ".toString(), which keeps your names and keys. Otherwise use"
                        : "Use")
                + (Date.class.isAssignableFrom(type)
                        ? " " + value + ".toInstant()"
                        : " an ID, such as " + value + ".id")
                + ". Any other text is another lock, and runs finished keys again");
    }
}
