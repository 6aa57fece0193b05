package io.claviger.spring;

import io.claviger.LockClient;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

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
}
