package io.claviger.spring.internal.idempotent;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Finds the ways in which a client's value can bypass the properties of a record, and so reach a component that Jackson ignores. */
final class IndirectInput {
    /** Jackson calls these methods without an annotation. */
    private static final Set<String> FACTORIES = Set.of("valueOf", "fromString");

    private IndirectInput() {}

    /** Returns whether a record has such a way. {@code compared} has its fields that count in any case. */
    static boolean isPossible(Class<?> type, List<Field> compared, Json json) {
        boolean hasCreatorOfWholeValue = Stream.<Executable[]>of(
                        type.getDeclaredConstructors(), type.getDeclaredMethods())
                .flatMap(Stream::of)
                .filter(creator -> creator.getParameterCount() == 1)
                .anyMatch(creator ->
                        creator.isAnnotationPresent(JsonCreator.class) || takesUntracedScalar(creator, compared));
        // Jackson 2 fills an unwrapped component although it is ignored.
        boolean ignoresUnwrapped = Stream.of(type.getDeclaredFields())
                .anyMatch(field -> field.isAnnotationPresent(JsonUnwrapped.class) && !compared.contains(field));
        return hasCreatorOfWholeValue || ignoresUnwrapped || hasAnySetter(type) || hasOwnReader(type, json);
    }

    /** Jackson passes a string, a number or a boolean that stands for the whole object to a creator with one parameter. */
    private static boolean takesUntracedScalar(Executable creator, List<Field> compared) {
        Parameter parameter = creator.getParameters()[0];
        Class<?> type = parameter.getType();
        boolean isScalar = ClassUtils.isPrimitiveOrWrapper(type)
                || CharSequence.class.isAssignableFrom(type)
                || Number.class.isAssignableFrom(type);
        return isScalar
                && (creator instanceof Constructor || FACTORIES.contains(creator.getName()))
                && compared.stream().noneMatch(field -> field.getName().equals(parameter.getName()));
    }

    /** In such a class, Jackson also passes an ignored name to the constructor. */
    private static boolean hasAnySetter(Class<?> type) {
        return Stream.of(
                        Stream.of(ReflectionUtils.getAllDeclaredMethods(type)),
                        Stream.of(type.getDeclaredFields()),
                        Stream.of(type.getDeclaredConstructors())
                                .map(Executable::getParameters)
                                .flatMap(Stream::of))
                .anyMatch(members -> members.anyMatch(member -> member.isAnnotationPresent(JsonAnySetter.class)));
    }

    private static boolean hasOwnReader(Class<?> type, Json json) {
        try {
            return json.hasOwnReader(type);
        } catch (RuntimeException unreadable) {
            // No client can have sent a class that Jackson cannot read.
            return false;
        }
    }
}
