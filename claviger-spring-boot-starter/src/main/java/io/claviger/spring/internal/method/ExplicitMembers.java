package io.claviger.spring.internal.method;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.springframework.core.annotation.AliasFor;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotationSelectors;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.core.annotation.RepeatableContainers;
import org.springframework.util.ClassUtils;

/**
 * Reads an annotation of Claviger, whose members a composed annotation can set only with {@link AliasFor}.
 *
 * <p>Spring 6 also takes the value of any member with the same name, while Spring 7 ignores it. Either can surprise the
 * author, so such a member is refused, unless it is an alias of another annotation's member.
 */
public final class ExplicitMembers {
    private ExplicitMembers() {}

    /** @throws InvalidSettingException if the annotations of the method are ambiguous */
    public static <A extends Annotation> Optional<A> find(Method method, Class<A> type) {
        long different = MergedAnnotations.from(method, SearchStrategy.DIRECT, RepeatableContainers.none()).stream(type)
                .map(each -> synthesize(each, method))
                .distinct()
                .count();
        // Spring would use the nearest annotation, and the other lock would be missing.
        if (different > 1) {
            throw new InvalidSettingException(
                    ClassUtils.getShortName(method.getDeclaringClass()) + "." + method.getName()
                            + " has more than one @" + type.getSimpleName() + ", directly or in composed annotations.",
                    "Keep one of them. For a second lock, call a locked method of another bean.");
        }
        MergedAnnotation<A> nearest = MergedAnnotations.from(
                        method, SearchStrategy.TYPE_HIERARCHY, RepeatableContainers.none())
                .get(type, null, MergedAnnotationSelectors.firstDirectlyDeclared());
        return nearest.isPresent() ? Optional.of(synthesize(nearest, method)) : Optional.empty();
    }

    private static <A extends Annotation> A synthesize(MergedAnnotation<A> ours, Method method) {
        Map<String, Object> values = new HashMap<>();
        for (Method member : ours.getType().getDeclaredMethods()) {
            values.put(member.getName(), value(ours, member.getName(), method));
        }
        return MergedAnnotation.of(ours.getType(), values).synthesize();
    }

    /** Follows the aliases of a member from Claviger's annotation to the annotation on the method. The last one decides. */
    private static Object value(MergedAnnotation<?> ours, String name, Method method) {
        Object value = ours.withNonMergedAttributes().getValue(name).orElseThrow();
        Set<List<Object>> aliases = new HashSet<>(Set.of(List.of(ours.getType(), name)));
        for (MergedAnnotation<?> outer = ours.getMetaSource(); outer != null; outer = outer.getMetaSource()) {
            for (Method member : outer.getType().getDeclaredMethods()) {
                AliasFor alias = member.getAnnotation(AliasFor.class);
                if (alias == null && member.getName().equals(name) && !name.equals(MergedAnnotation.VALUE)) {
                    throw new InvalidSettingException(
                            LockedMethod.location(method) + " comes from @"
                                    + outer.getType().getSimpleName() + ", whose member '" + name
                                    + "' has the name of one of @"
                                    + ours.getType().getSimpleName() + ".",
                            "To pass it on, write @AliasFor(annotation = "
                                    + ours.getType().getSimpleName() + ".class) on it. Otherwise rename it.");
                }
                if (alias != null && aliases.contains(List.of(alias.annotation(), target(alias, member)))) {
                    aliases.add(List.of(outer.getType(), member.getName()));
                    value = outer.withNonMergedAttributes()
                            .getValue(member.getName())
                            .orElseThrow();
                }
            }
        }
        return value;
    }

    private static String target(AliasFor alias, Method member) {
        String named = alias.attribute().isEmpty() ? alias.value() : alias.attribute();
        return named.isEmpty() ? member.getName() : named;
    }
}
