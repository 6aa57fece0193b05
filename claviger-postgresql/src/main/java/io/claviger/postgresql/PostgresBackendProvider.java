package io.claviger.postgresql;

import io.claviger.spi.LockBackend;
import io.claviger.spi.LockBackendProvider;

/** Connects to the database of a URL such as {@code postgresql://USER@HOST/DATABASE}; see {@link PostgresConfig#of(String)}. */
public class PostgresBackendProvider implements LockBackendProvider {

    /** Called by {@link io.claviger.LockClient#connect} and {@link java.util.ServiceLoader}. */
    public PostgresBackendProvider() {}

    @Override
    public String scheme() {
        return "postgresql";
    }

    @Override
    public LockBackend open(String rest) {
        return PostgresConfig.of(scheme() + ":" + rest).connectBackend();
    }

    /** Connects to the database of a URL that begins with {@code postgres:}. */
    public static final class OfPostgres extends PostgresBackendProvider {
        @Override
        public String scheme() {
            return "postgres";
        }
    }

    /** Connects to the database of a URL that begins with {@code jdbc:postgresql:}. */
    public static final class OfJdbc extends PostgresBackendProvider {
        @Override
        public String scheme() {
            return "jdbc";
        }
    }
}
