package io.claviger.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/** Lets an empty {@code claviger.fence} count as not set. Spring Boot reports an empty Boolean as an unknown property. */
final class EmptyProperties implements ConfigurationPropertiesBindHandlerAdvisor {
    private static final ConfigurationPropertyName FENCE = ConfigurationPropertyName.of("claviger.fence");

    @Override
    public BindHandler apply(BindHandler parent) {
        return new AbstractBindHandler(parent) {
            @Override
            public void onFinish(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, @Nullable Object result)
                    throws Exception {
                if (result == null && name.equals(FENCE)) {
                    onSuccess(name, target, context, false);
                }
                super.onFinish(name, target, context, result);
            }
        };
    }
}
