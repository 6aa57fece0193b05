package io.claviger.spring.internal.advice;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Uses the public methods of MyBatis. Each method takes a resource of Spring's transactions, and ignores those of other kinds. */
final class MyBatisSessions {
    private MyBatisSessions() {}

    /** A session answers a repeated query from its memory, so a check under the lock would see the data from before it. */
    static void clearCache(Object resource) {
        if (isHolder(resource)) {
            var unused = call(Objects.requireNonNull(call(resource, "getSqlSession")), "clearCache");
        }
    }

    /** Returns whether this is a session that has sent all its statements. */
    static boolean isUnbatched(Object resource) {
        return isHolder(resource)
                && !String.valueOf(call(resource, "getExecutorType")).equals("BATCH");
    }

    private static boolean isHolder(Object resource) {
        return resource.getClass().getName().equals("org.mybatis.spring.SqlSessionHolder");
    }

    private static @Nullable Object call(Object target, String method) {
        return ReflectionUtils.invokeMethod(ClassUtils.getMethod(target.getClass(), method), target);
    }
}
