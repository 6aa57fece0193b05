package io.claviger.spring.internal.idempotent;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import java.beans.PropertyDescriptor;
import java.lang.annotation.Annotation;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.springframework.beans.BeanUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/** Reads what the author of a class has said about its fields in JSON. Both versions of Jackson have these annotations. */
record JsonAnnotations(Class<?> type) {
    /** Returns whether the value of a field seems not to come from a client's JSON. */
    boolean hidesFromInput(Field field) {
        if (classIgnoring(field).filter(ignored -> !ignored.allowSetters()).isPresent()) {
            return true;
        }
        boolean isInput = field.isAnnotationPresent(JsonAnySetter.class)
                || (Map.class.isAssignableFrom(field.getType()) && hasMethodWith(JsonAnySetter.class))
                || accessor(field, PropertyDescriptor::getWriteMethod)
                        .filter(setter -> setter.isAnnotationPresent(JsonProperty.class)
                                || setter.isAnnotationPresent(JsonSetter.class))
                        .isPresent();
        return hasAccess(field, JsonProperty.Access.READ_ONLY) || (isIgnored(field) && !isInput);
    }

    /** Returns whether a field is left out of the JSON on purpose. */
    boolean hidesFromOutput(Field field) {
        return isIgnored(field)
                || classIgnoring(field).isPresent()
                || hasAccess(field, JsonProperty.Access.WRITE_ONLY)
                || find(field, JsonBackReference.class).isPresent();
    }

    /** Returns whether a client's value may reach a hidden field all the same. */
    boolean mayBeFilledByClient(Field field) {
        boolean hasSetter = accessor(field, PropertyDescriptor::getWriteMethod).isPresent();
        return (hasSetter && Modifier.isTransient(field.getModifiers()))
                || Stream.concat(
                                Stream.of(type.getDeclaredConstructors()),
                                Stream.of(ReflectionUtils.getAllDeclaredMethods(type)))
                        .flatMap(JsonAnnotations::inputsOf)
                        .anyMatch(name -> ReflectionUtils.findField(type, name) == null
                                && ReflectionUtils.findField(type, "is" + StringUtils.capitalize(name)) == null);
    }

    /** Returns the names of the values that Jackson may pass to a creator or a setter. */
    private static Stream<String> inputsOf(Executable member) {
        if (member.isAnnotationPresent(JsonCreator.class)) {
            return Stream.of(member.getParameters()).map(Parameter::getName);
        }
        boolean isSetter = member.getName().startsWith("set")
                || member.isAnnotationPresent(JsonProperty.class)
                || member.isAnnotationPresent(JsonSetter.class);
        return isSetter && member.getParameterCount() == 1
                ? Stream.of(StringUtils.uncapitalize(member.getName().replaceFirst("^set", "")))
                : Stream.empty();
    }

    private boolean isIgnored(Field field) {
        return Modifier.isTransient(field.getModifiers())
                || find(field, JsonIgnore.class).filter(JsonIgnore::value).isPresent();
    }

    private boolean hasAccess(Field field, JsonProperty.Access access) {
        return find(field, JsonProperty.class)
                .filter(property -> property.access() == access)
                .isPresent();
    }

    private Optional<JsonIgnoreProperties> classIgnoring(Field field) {
        return Optional.ofNullable(AnnotationUtils.findAnnotation(type, JsonIgnoreProperties.class))
                .filter(ignored -> List.of(ignored.value()).contains(field.getName()));
    }

    /** Returns an annotation of a field, or of its getter. */
    <A extends Annotation> Optional<A> find(Field field, Class<A> annotation) {
        return Optional.ofNullable(field.getAnnotation(annotation))
                .or(() -> accessor(field, PropertyDescriptor::getReadMethod)
                        .map(getter -> AnnotationUtils.findAnnotation(getter, annotation)));
    }

    private Optional<Method> accessor(Field field, Function<PropertyDescriptor, Method> kind) {
        return Optional.ofNullable(BeanUtils.getPropertyDescriptor(type, field.getName()))
                .map(kind);
    }

    boolean hasMethodWith(Class<? extends Annotation> annotation) {
        return Stream.of(ReflectionUtils.getAllDeclaredMethods(type))
                .anyMatch(method -> method.isAnnotationPresent(annotation));
    }
}
