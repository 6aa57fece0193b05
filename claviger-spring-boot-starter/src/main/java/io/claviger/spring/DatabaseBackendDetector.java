package io.claviger.spring;

import io.claviger.internal.StrayCharacters;
import io.claviger.spring.internal.method.InvalidSettingException;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;

/** Decides whether the locks are in a SQL database. */
final class DatabaseBackendDetector {
    /** The scheme of {@code claviger.url} for a data source of the application. */
    static final String DATA_SOURCE = "datasource:";

    private DatabaseBackendDetector() {}

    /**
     * Returns the URL of the database; empty if the locks are elsewhere.
     *
     * @throws InvalidSettingException if the URL names a database, but the artifact is missing
     */
    static Optional<String> url(Environment environment, @Nullable ClassLoader application) {
        String url = StrayCharacters.remove(String.valueOf(
                Binder.get(environment).bind("claviger.url", String.class).orElse("")));
        boolean hasArtifact = ClassUtils.isPresent("io.claviger.postgresql.PostgresConfig", application);
        if (url.isEmpty()) {
            return hasArtifact ? Optional.of(DATA_SOURCE) : Optional.empty();
        }
        if (Stream.of(DATA_SOURCE, "jdbc:", "postgresql:", "postgres:").noneMatch(url::startsWith)) {
            return Optional.empty();
        }
        if (!hasArtifact) {
            throw new InvalidSettingException(
                    "'claviger.url' names a database, but the artifact claviger-postgresql is missing.",
                    "Add io.claviger:claviger-postgresql to the dependencies of the application.");
        }
        return Optional.of(url);
    }

    /** Matches if the locks are in a database. */
    static final class OnDatabaseCondition implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return url(context.getEnvironment(), context.getClassLoader()).isPresent();
        }
    }

    /** Matches if the locks are elsewhere. */
    static final class OnNoDatabaseCondition implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return !new OnDatabaseCondition().matches(context, metadata);
        }
    }
}
