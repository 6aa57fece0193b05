package io.claviger.spring.autoconfigure;

import io.claviger.internal.text.BooleanParser;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.spring.internal.method.InvalidSettingException;
import java.util.List;
import java.util.Optional;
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
 * Reads the boolean properties like every other boolean of Claviger. An empty value counts as not set. Spring Boot alone
 * accepts fewer spellings, and reports an empty Boolean as an unknown property.
 */
final class BooleanPropertyBinder implements ConfigurationPropertiesBindHandlerAdvisor {
    static final ConfigurationPropertyName FENCE = ConfigurationPropertyName.of("claviger.fence");
    static final ConfigurationPropertyName LOCK_FIRST = ConfigurationPropertyName.of("claviger.lock-first");
    static final ConfigurationPropertyName FAIL_FAST = ConfigurationPropertyName.of("claviger.fail-fast");
    static final ConfigurationPropertyName PERMIT_PER_FUTURE =
            ConfigurationPropertyName.of("claviger.permit-per-future");
    private static final List<ConfigurationPropertyName> ALL = List.of(FENCE, LOCK_FIRST, PERMIT_PER_FUTURE, FAIL_FAST);

    private final Environment environment;

    BooleanPropertyBinder(Environment environment) {
        this.environment = environment;
    }

    /** Returns the value of a property, if it is set. Throws an {@link InvalidSettingException} if it is not a boolean. */
    static Optional<Boolean> read(Environment environment, ConfigurationPropertyName name) {
        String text =
                Binder.get(environment).bind(name, Bindable.of(String.class)).orElse("");
        try {
            return Optional.ofNullable(text)
                    .filter(given -> !StrayCharacters.remove(given).isEmpty())
                    .map(BooleanParser::parse);
        } catch (IllegalArgumentException invalid) {
            throw new InvalidSettingException(name + ": " + invalid.getMessage() + ".", "Correct '" + name + "'.");
        }
    }

    @Override
    public BindHandler apply(BindHandler parent) {
        return new AbstractBindHandler(parent) {
            @Override
            public @Nullable Object onFailure(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
                    throws Exception {
                if (!ALL.contains(name)) {
                    return super.onFailure(name, target, context, error);
                }
                Optional<Boolean> value = read(environment, name);
                onSuccess(name, target, context, value.orElse(false));
                return value.orElse(null);
            }

            @Override
            public void onFinish(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, @Nullable Object result)
                    throws Exception {
                if (result == null && ALL.contains(name)) {
                    onSuccess(name, target, context, false);
                }
                super.onFinish(name, target, context, result);
            }
        };
    }
}
