package io.claviger.spring.autoconfigure;

import io.claviger.internal.text.StrayCharacters;
import io.claviger.spring.internal.method.InvalidSettingException;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Decides whether the locks are in a SQL database, and of which type. It never connects, because the database may be down. */
final class DatabaseBackendDetector {
    private DatabaseBackendDetector() {}

    /**
     * Returns the database; empty if the locks are elsewhere.
     *
     * @throws InvalidSettingException if the settings contradict each other, or need an artifact that is missing
     */
    static Optional<DatabaseAddress> find(Environment environment, @Nullable ClassLoader application) {
        String url = read(environment, "claviger.url");
        Optional<DatabaseType> setting = setting(environment);
        Optional<DatabaseType> ofUrl = first(type -> type.accepts(url));
        boolean isJdbc = url.startsWith("jdbc:") || url.startsWith(DatabaseAddress.DATA_SOURCE);
        boolean allowsDatabase = url.isEmpty() || isJdbc || ofUrl.isPresent();
        // Tests may replace only the URL of a database, by local:.
        if (setting.isPresent()
                && (ofUrl.isPresent() ? !ofUrl.equals(setting) : !allowsDatabase && !url.startsWith("local:"))) {
            throw new InvalidSettingException(
                    "'claviger.database-type' contradicts 'claviger.url', which belongs to another backend.",
                    "Remove 'claviger.database-type'. Only locks in a DataSource need it.");
        }
        Optional<DatabaseType> type = setting.or(() -> ofUrl).or(() -> first(any -> any.isPresent(application)));
        if (!allowsDatabase || (url.isEmpty() && type.isEmpty())) {
            return Optional.empty();
        }
        if (type.isPresent() && type.get().isPresent(application)) {
            return Optional.of(new DatabaseAddress(type.get(), url.isEmpty() ? DatabaseAddress.DATA_SOURCE : url));
        }
        if (setting.isEmpty() && !isJdbc && DatabaseType.MYSQL.accepts(url)) {
            // The application may have a backend of its own for this scheme.
            return Optional.empty();
        }
        String artifact = type.map(DatabaseType::artifact).orElse("claviger-postgresql or claviger-mysql");
        throw new InvalidSettingException(
                "'claviger." + (setting.isPresent() ? "database-type" : "url") + "' names a database, but the artifact "
                        + artifact + " is missing.",
                "Add io.claviger:" + artifact + " to the dependencies of the application.");
    }

    private static Optional<DatabaseType> setting(Environment environment) {
        String name = read(environment, "claviger.database-type");
        Optional<DatabaseType> named = first(type -> type.hasName(name));
        if (named.isEmpty() && !name.isEmpty()) {
            throw new InvalidSettingException(
                    "'claviger.database-type' must be postgresql, mysql or mariadb.", "Correct it, or remove it.");
        }
        return named;
    }

    private static Optional<DatabaseType> first(Predicate<DatabaseType> condition) {
        return Stream.of(DatabaseType.values()).filter(condition).findFirst();
    }

    private static String read(Environment environment, String property) {
        return StrayCharacters.remove(String.valueOf(
                Binder.get(environment).bind(property, String.class).orElse("")));
    }

    /** Matches if the locks are in a database. */
    static final class OnDatabaseCondition implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return find(context.getEnvironment(), context.getClassLoader()).isPresent();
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
