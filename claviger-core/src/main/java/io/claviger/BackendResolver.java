package io.claviger;

import io.claviger.internal.failure.Reasons;
import io.claviger.internal.failure.UrlFailure;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.spi.LockBackendProvider;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Finds the backend for a URI by its scheme.
 *
 * <p>Claviger's own providers are found by name, because most tools that build one jar keep only one of the files that
 * {@link ServiceLoader} reads. They still have service files, for programs that use that loader and for tools that
 * remove unused classes.
 */
final class BackendResolver {
    /** The classes by scheme. Each name is one literal, so that a tool that relocates packages rewrites it. */
    private static final Map<String, String> BUNDLED = Map.of(
            "local", "io.claviger.local.LocalBackendProvider",
            "claviger", "io.claviger.client.RemoteBackendProvider",
            "claviger+unix", "io.claviger.client.RemoteBackendProvider$OfSocket",
            "postgresql", "io.claviger.postgresql.PostgresBackendProvider",
            "postgres", "io.claviger.postgresql.PostgresBackendProvider$OfPostgres",
            "jdbc", "io.claviger.postgresql.PostgresBackendProvider$OfJdbc",
            "mysql", "io.claviger.mysql.MySqlBackendProvider",
            "mariadb", "io.claviger.mysql.MySqlBackendProvider$OfMariaDb",
            "dynamodb", "io.claviger.dynamodb.DynamoBackendProvider");

    /** It has no service file, because it shares its scheme with the provider for PostgreSQL. */
    private static final String MYSQL_JDBC = "io.claviger.mysql.MySqlBackendProvider$OfJdbc";

    private BackendResolver() {}

    static LockClient connect(String given) {
        // The end of the text may be part of a name, so it is left for the backend to validate.
        boolean beginsWithScheme = !given.isEmpty() && Character.isLetter(given.charAt(0));
        String uri = beginsWithScheme ? given : StrayCharacters.remove(given);
        int colon = uri.indexOf(':');
        String scheme = uri.substring(0, Math.max(colon, 0));
        LockBackendProvider provider = ofMySqlJdbc(uri)
                .or(() -> bundled(scheme))
                .or(() -> registered(scheme))
                .orElseThrow(() -> unknownScheme(uri));
        return new BackendLockClient(provider.open(uri.substring(colon + 1)));
    }

    private static Optional<LockBackendProvider> ofMySqlJdbc(String uri) {
        return uri.startsWith("jdbc:mysql:") || uri.startsWith("jdbc:mariadb:") ? load(MYSQL_JDBC) : Optional.empty();
    }

    private static Optional<LockBackendProvider> bundled(String scheme) {
        String name = BUNDLED.get(scheme);
        return name == null ? Optional.empty() : load(name);
    }

    private static Optional<LockBackendProvider> load(String name) {
        try {
            return Optional.of(Class.forName(name)
                    .asSubclass(LockBackendProvider.class)
                    .getConstructor()
                    .newInstance());
        } catch (ClassNotFoundException artifactIsMissing) {
            return Optional.empty();
        } catch (ReflectiveOperationException broken) {
            throw new IllegalStateException("cannot create " + name, broken);
        }
    }

    private static Optional<LockBackendProvider> registered(String scheme) {
        for (LockBackendProvider provider : registered()) {
            if (provider.scheme().equals(scheme)) {
                return Optional.of(provider);
            }
        }
        return Optional.empty();
    }

    private static ServiceLoader<LockBackendProvider> registered() {
        return ServiceLoader.load(LockBackendProvider.class, BackendResolver.class.getClassLoader());
    }

    private static IllegalArgumentException unknownScheme(String uri) {
        SortedSet<String> schemes = new TreeSet<>(BUNDLED.keySet());
        schemes.removeIf(scheme -> bundled(scheme).isEmpty());
        registered().forEach(provider -> schemes.add(provider.scheme()));
        return Reasons.attach(
                new IllegalArgumentException("no backend for " + StrayCharacters.quoted(withoutPassword(uri))
                        + ". Expected claviger://HOST (needs the artifact claviger-client),"
                        + " postgresql://USER@HOST/DATABASE (needs claviger-postgresql),"
                        + " mysql://USER@HOST/DATABASE (needs claviger-mysql),"
                        + " dynamodb:TABLE (needs claviger-dynamodb) or local:. For a backend of others in a fat jar, merge the files of"
                        + " META-INF/services. Schemes on the class path: "
                        + String.join(", ", schemes)),
                UrlFailure.UNKNOWN_SCHEME);
    }

    /** Returns only the first word of a text that may contain a password. */
    private static String withoutPassword(String uri) {
        return uri.contains("@") || uri.contains("=") ? uri.split("[^\\w+]", 2)[0] + "…" : uri;
    }
}
