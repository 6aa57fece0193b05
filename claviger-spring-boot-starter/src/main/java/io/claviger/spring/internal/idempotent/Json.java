package io.claviger.spring.internal.idempotent;

import io.claviger.spring.internal.method.OptionalLibraries;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * A copy of the application's mapper, in either version of Jackson, that reads its own output as exactly as it can. It
 * never takes a class from the JSON. Its methods throw unchecked exceptions. Thread-safe.
 */
public interface Json {
    /** The class whose properties are written for an element of a collection, a map, an array or an {@code Optional}. */
    enum Typing {
        /** The element's own class, as in Spring MVC. */
        ACTUAL,
        /** The declared class of the elements, as in the receipts and the hashes of 0.6.0. */
        DECLARED
    }

    /** Writes the properties of the value's own class. */
    String write(@Nullable Object value, Type declared, Typing typing);

    @Nullable
    Object read(String json, Type declared);

    /** Like {@link #write}, but also writes the properties that the application leaves out if they are null or empty. */
    String writeAll(@Nullable Object value, Type declared, Typing typing);

    /** Returns the class of the type or of its elements, if Jackson has no way to create it. It creates no instance. */
    Optional<Class<?>> findUncreatable(Type declared);

    /** Returns the two names, in Java and in JSON, of each property that Jackson can set in a bean. */
    List<List<String>> settableNames(Class<?> type);

    /** Returns the names among those whose values Jackson drops, although a constructor has a parameter for them. */
    Set<String> ignoredNames(Class<?> type);

    /**
     * Returns whether the application may read a bean with a deserializer, a builder or a mix-in. This goes by the
     * application's settings, and not by those for results. Throws if Jackson cannot read the class with them.
     */
    boolean hasOwnReader(Class<?> type);

    /** Returns whether Jackson writes a class property by property, and not with a serializer of its own. */
    boolean isBean(Class<?> type);

    /** Returns JSON as maps, lists and plain values. */
    default @Nullable Object tree(String json) {
        return read(json, Object.class);
    }

    /** Returns whether the application has any version of Jackson. */
    static boolean isAvailable() {
        return OptionalLibraries.HAS_JACKSON_2 || OptionalLibraries.HAS_JACKSON_3;
    }

    /** Copies the mapper that Spring MVC would use. An application without one gets Jackson's defaults. */
    static Json of(ConfigurableListableBeanFactory beans) {
        Optional<Json> newer = OptionalLibraries.HAS_JACKSON_3 ? Jackson3Json.ofBean(beans) : Optional.empty();
        boolean prefersOlder = "jackson2"
                .equalsIgnoreCase(beans.resolveEmbeddedValue("${spring.http.converters.preferred-json-mapper:}"));
        Optional<Json> older = OptionalLibraries.HAS_JACKSON_2 && (newer.isEmpty() || prefersOlder)
                ? Jackson2Json.ofBean(beans)
                : Optional.empty();
        return older.or(() -> newer)
                .orElseGet(() ->
                        OptionalLibraries.HAS_JACKSON_3 ? Jackson3Json.withDefaults() : Jackson2Json.withDefaults());
    }
}
