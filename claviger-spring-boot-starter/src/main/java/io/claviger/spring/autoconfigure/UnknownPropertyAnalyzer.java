package io.claviger.spring.autoconfigure;

import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Names the known properties if one is misspelled. The message of Spring Boot does not. */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class UnknownPropertyAnalyzer extends AbstractFailureAnalyzer<UnboundConfigurationPropertiesException> {
    private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of("claviger");

    @Override
    protected @Nullable FailureAnalysis analyze(Throwable root, UnboundConfigurationPropertiesException unknown) {
        List<String> ours = unknown.getUnboundProperties().stream()
                .filter(property -> PREFIX.isAncestorOf(property.getName()))
                .map(property -> "'" + property.getName() + "' (" + property.getOrigin() + ")")
                .toList();
        if (ours.isEmpty()) {
            return null;
        }
        List<String> known = Arrays.stream(ClavigerProperties.class.getRecordComponents())
                .map(RecordComponent::getName)
                .map(DataObjectPropertyName::toDashedForm)
                .map(name -> PREFIX.append(name).toString())
                .toList();
        return new FailureAnalysis(
                "Claviger has no property " + String.join(" and no ", ours) + ".",
                "Use " + String.join(", ", known) + ". All other options are part of the URL.",
                unknown);
    }
}
