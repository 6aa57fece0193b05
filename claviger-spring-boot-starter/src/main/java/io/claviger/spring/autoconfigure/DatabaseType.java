package io.claviger.spring.autoconfigure;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/** A backend that keeps the locks in a SQL database. If the settings allow several, the first one that is present wins. */
enum DatabaseType {
    POSTGRESQL("claviger-postgresql", "io.claviger.postgresql.PostgresConfig", "postgresql", "postgres"),
    MYSQL("claviger-mysql", "io.claviger.mysql.MySqlConfig", "mysql", "mariadb");

    private final String artifact;
    private final String configClass;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    private final List<String> schemes;

    DatabaseType(String artifact, String configClass, String... schemes) {
        this.artifact = artifact;
        this.configClass = configClass;
        this.schemes = List.of(schemes);
    }

    String artifact() {
        return artifact;
    }

    boolean isPresent(@Nullable ClassLoader application) {
        return ClassUtils.isPresent(configClass, application);
    }

    /** Returns whether a value of {@code claviger.database-type} means this backend. */
    boolean hasName(String name) {
        return schemes.stream().anyMatch(name::equalsIgnoreCase);
    }

    /** Returns whether a URL has one of this backend's schemes, with or without {@code jdbc:} before it. */
    boolean accepts(String url) {
        return schemes.stream()
                .anyMatch(scheme -> url.startsWith(scheme + ":") || url.startsWith("jdbc:" + scheme + ":"));
    }
}
