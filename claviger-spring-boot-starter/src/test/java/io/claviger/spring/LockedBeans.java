package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import io.claviger.spring.internal.method.InvalidSettingException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.NestedExceptionUtils;

/** Starts small applications that have only the starter and the given beans. */
final class LockedBeans {
    private LockedBeans() {}

    static AnnotationConfigApplicationContext start(LockClient client, Class<?>... beans) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.registerBean(LockClient.class, () -> client);
        context.register(beans);
        context.register(ClavigerAutoConfiguration.class);
        context.refresh();
        return context;
    }

    /** Returns the mistakes that have stopped a start, each with its remedy. */
    static List<String> mistakes(@Nullable Throwable failure) {
        Throwable cause =
                NestedExceptionUtils.getMostSpecificCause(Objects.requireNonNull(failure, "the start has not failed"));
        assertThat(cause).isInstanceOf(InvalidSettingException.class);
        return String.valueOf(cause.getMessage()).lines().toList();
    }
}
