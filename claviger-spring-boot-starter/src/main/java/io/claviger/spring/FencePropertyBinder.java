package io.claviger.spring;

import io.claviger.internal.BooleanParser;
import io.claviger.internal.StrayCharacters;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.Environment;

/**
 * Reads {@code claviger.fence} like every other boolean of Claviger. An empty value counts as not set. Spring Boot alone
 * accepts fewer spellings, and reports an empty Boolean as an unknown property.
 */
final class FencePropertyBinder implements ConfigurationPropertiesBindHandlerAdvisor {
    private static final ConfigurationPropertyName FENCE = ConfigurationPropertyName.of("claviger.fence");

    private final Environment environment;

    FencePropertyBinder(Environment environment) {
        this.environment = environment;
    }

    /** Returns the value of the property. Throws an {@link InvalidSettingException} if it is not a boolean. */
    static boolean read(Environment environment) {
        String text =
                Binder.get(environment).bind(FENCE, Bindable.of(String.class)).orElse("");
        try {
            return text != null && !StrayCharacters.remove(text).isEmpty() && BooleanParser.parse(text);
        } catch (IllegalArgumentException invalid) {
            throw new InvalidSettingException(FENCE + ": " + invalid.getMessage() + ".", "Correct '" + FENCE + "'.");
        }
    }

    @Override
    public BindHandler apply(BindHandler parent) {
        return new AbstractBindHandler(parent) {
            @Override
            public @Nullable Object onFailure(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
                    throws Exception {
                return name.equals(FENCE)
                        ? onSuccess(name, target, context, read(environment))
                        : super.onFailure(name, target, context, error);
            }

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
