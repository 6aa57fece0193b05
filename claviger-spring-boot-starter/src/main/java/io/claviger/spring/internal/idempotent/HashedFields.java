package io.claviger.spring.internal.idempotent;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import java.beans.PropertyDescriptor;
import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.beans.BeanUtils;
import org.springframework.context.ApplicationEvent;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.io.InputStreamSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Selects the fields of a class that make up a request. In doubt a field counts, because a repetition that is refused is
 * noticed, and a new request that gets an old result is not. {@link RequestHash} explains the two lists.
 */
record HashedFields(List<Field> ofFirstHash, List<Field> withoutIgnored) {
    /**
     * Returns the fields; empty if only the serializer of the class knows its content.
     *
     * @throws IllegalArgumentException if neither does
     */
    static Optional<HashedFields> of(Class<?> type, Json json) {
        if (AutoCloseable.class.isAssignableFrom(type)
                || InputStreamSource.class.isAssignableFrom(type)
                || ClassUtils.getAllInterfacesForClassAsSet(type).stream()
                        .anyMatch(parent -> parent.getName().startsWith("jakarta.servlet."))) {
            throw new IllegalArgumentException("the content of a " + type.getName() + " cannot be read in advance");
        }
        // The method with @JsonValue may mask its value.
        if (!json.isBean(type) && !hasMethodWith(type, JsonValue.class)) {
            return Optional.empty();
        }
        List<List<String>> settable = json.settableNames(type);
        List<Field> fields = select(type, settable);
        if (!fields.stream().allMatch(Field::trySetAccessible)) {
            throw new IllegalArgumentException("the fields of " + type.getName() + " cannot be read");
        }
        // The setters of a bean can put a client's value into an ignored field, so only a record gets a second list.
        Set<String> ignored = type.isRecord() ? json.ignoredNames(type) : Set.of();
        List<Field> compared = select(
                type,
                settable.stream()
                        .filter(names -> !ignored.contains(names.get(1)))
                        .toList());
        boolean countsAll = compared.equals(fields) || IndirectInput.isPossible(type, compared, json);
        return Optional.of(new HashedFields(fields, countsAll ? fields : compared));
    }

    private static List<Field> select(Class<?> type, List<List<String>> settable) {
        // A constructor or a setter without a field of its name can put its value into any field.
        boolean hasUntracedInput =
                settable.stream().anyMatch(names -> names.stream().noneMatch(name -> hasField(type, name)));
        Predicate<String> isSettable =
                name -> hasUntracedInput || settable.stream().anyMatch(names -> names.contains(name));
        List<Field> fields = new ArrayList<>();
        ReflectionUtils.doWithFields(type, fields::add, field -> counts(type, field, isSettable));
        return fields;
    }

    private static boolean hasField(Class<?> type, String property) {
        return ReflectionUtils.findField(type, property) != null
                || ReflectionUtils.findField(type, "is" + StringUtils.capitalize(property)) != null;
    }

    private static boolean counts(Class<?> type, Field field, Predicate<String> isSettable) {
        JsonIgnoreProperties ignored = AnnotationUtils.findAnnotation(type, JsonIgnoreProperties.class);
        if (field.isSynthetic()
                || Modifier.isStatic(field.getModifiers())
                || field.getDeclaringClass().isAssignableFrom(ApplicationEvent.class)
                || find(type, field, JsonBackReference.class).isPresent()
                || (ignored != null
                        && !ignored.allowSetters()
                        && List.of(ignored.value()).contains(field.getName()))) {
            return false;
        }
        boolean isSetByClient = isSettable.test(field.getName())
                || field.isAnnotationPresent(JsonAnySetter.class)
                || (Map.class.isAssignableFrom(field.getType()) && hasMethodWith(type, JsonAnySetter.class));
        boolean isMarkedInternal = Modifier.isTransient(field.getModifiers())
                || find(type, field, JsonIgnore.class).filter(JsonIgnore::value).isPresent()
                || find(type, field, JsonProperty.class)
                        .filter(property -> property.access() == JsonProperty.Access.READ_ONLY)
                        .isPresent();
        return isSetByClient || !isMarkedInternal;
    }

    /** Returns an annotation of a field, or of its getter. */
    private static <A extends Annotation> Optional<A> find(Class<?> type, Field field, Class<A> annotation) {
        return Optional.ofNullable(field.getAnnotation(annotation))
                .or(() -> Optional.ofNullable(BeanUtils.getPropertyDescriptor(type, field.getName()))
                        .map(PropertyDescriptor::getReadMethod)
                        .map(getter -> AnnotationUtils.findAnnotation(getter, annotation)));
    }

    private static boolean hasMethodWith(Class<?> type, Class<? extends Annotation> annotation) {
        return Stream.of(ReflectionUtils.getAllDeclaredMethods(type))
                .anyMatch(method -> method.isAnnotationPresent(annotation));
    }
}
