package io.claviger.spring.internal.advice;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds an application's own validators for the arguments of a method. Unlike the built-in ones, they can read state. It reads the
 * annotations by name, because Bean Validation is optional, and its metadata omits the element type of {@code @Valid List<T>}.
 */
public final class CustomValidatorFinder {
    static final String CONSTRAINT = "jakarta.validation.Constraint";
    static final String VALID = "jakarta.validation.Valid";

    private final Set<String> names = new TreeSet<>();
    private final Set<Class<?>> visited = new HashSet<>();

    private CustomValidatorFinder() {}

    /** Returns the names of the validators' classes. */
    public static Set<String> find(Method method, Class<?> type) {
        CustomValidatorFinder finder = new CustomValidatorFinder();
        // An overriding method inherits the constraints of its parameters.
        methodsOf(type)
                .filter(each -> each.getName().equals(method.getName()))
                .filter(each -> each.equals(method)
                        || AopUtils.getMostSpecificMethod(each, type).equals(method))
                .forEach(each -> {
                    for (int i = 0; i < each.getParameterCount(); i++) {
                        finder.visit(
                                each.getParameters()[i],
                                each.getAnnotatedParameterTypes()[i],
                                ResolvableType.forMethodParameter(each, i, type));
                    }
                });
        return finder.names;
    }

    private static Stream<Method> methodsOf(Class<?> type) {
        return Stream.concat(Stream.of(type), ClassUtils.getAllInterfacesForClassAsSet(type).stream())
                .flatMap(each -> Stream.of(ReflectionUtils.getAllDeclaredMethods(each)));
    }

    private void visit(AnnotatedElement element, AnnotatedType declared, ResolvableType resolved) {
        MergedAnnotations annotations = MergedAnnotations.from(element.getAnnotations());
        addValidators(annotations);
        if (annotations.isPresent(VALID)) {
            cascade(resolved.toClass());
            cascade(resolved.getComponentType().toClass());
            Stream.of(resolved.getGenerics()).forEach(argument -> cascade(argument.toClass()));
        }
        if (declared instanceof AnnotatedParameterizedType generic) {
            AnnotatedType[] arguments = generic.getAnnotatedActualTypeArguments();
            for (int i = 0; i < arguments.length; i++) {
                visit(arguments[i], arguments[i], resolved.getGeneric(i));
            }
        }
    }

    private void cascade(Class<?> type) {
        if (type.getName().startsWith("java.") || !visited.add(type)) {
            return;
        }
        addValidators(MergedAnnotations.from(type, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY));
        if (type.isSealed()) {
            Stream.of(type.getPermittedSubclasses()).forEach(this::cascade);
        }
        ReflectionUtils.doWithFields(
                type, field -> visit(field, field.getAnnotatedType(), ResolvableType.forField(field, type)));
        methodsOf(type)
                .filter(method -> method.getParameterCount() == 0)
                .forEach(getter -> visit(
                        getter, getter.getAnnotatedReturnType(), ResolvableType.forMethodReturnType(getter, type)));
    }

    /** The built-in constraints name no validator, and neither does one that only combines others. */
    private void addValidators(MergedAnnotations annotations) {
        annotations.stream(CONSTRAINT)
                .flatMap(constraint -> Stream.of(constraint.getClassArray("validatedBy")))
                .forEach(validator -> names.add(validator.getName()));
    }
}
