package io.claviger.spring.internal.method;

import java.lang.reflect.Method;
import kotlin.Unit;
import kotlin.jvm.JvmClassMappingKt;
import kotlin.reflect.KFunction;
import kotlin.reflect.jvm.ReflectJvmMapping;

/** Reads the types of Kotlin's functions. Used only if kotlin-reflect is on the class path. */
final class KotlinTypes {
    private KotlinTypes() {}

    /** Returns whether the caller of a suspend function accepts null as its result. */
    static boolean acceptsNull(Method method) {
        KFunction<?> function = ReflectJvmMapping.getKotlinFunction(method);
        return function == null
                || function.getReturnType().isMarkedNullable()
                || JvmClassMappingKt.getKotlinClass(Unit.class)
                        .equals(function.getReturnType().getClassifier());
    }
}
