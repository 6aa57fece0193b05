package io.claviger.spring.autoconfigure;

import io.claviger.LockClient;
import io.claviger.client.RemoteConfig;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.spring.Locked;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Logs where an application keeps its locks, in one line at its start. The line has no password and no option. */
final class BackendAnnouncer {
    private BackendAnnouncer() {}

    static void ofServers(RemoteConfig config) {
        announce("on the server" + (config.servers().size() == 1 ? " " : "s ")
                + config.servers().stream().map(String::valueOf).collect(Collectors.joining(", "))
                + (config.tls().isPresent() ? ", with TLS" : ""));
    }

    static void ofLocal() {
        announce("in memory (local:), and lock only within this JVM. For several instances, set claviger.url to a"
                + " server or a database");
    }

    static void ofPostgres(String database, String schema) {
        announce("in PostgreSQL, in the schema '" + schema + "' of " + withoutUser(database));
    }

    static void ofMySql(String database) {
        announce("in MySQL or MariaDB, in " + withoutUser(database));
    }

    /** The user can be a login with an encoded colon. */
    private static String withoutUser(String database) {
        return database.replaceFirst("(?s)//.*@", "//");
    }

    /** Any part of the address of an unknown backend could be a password, if the address has a login. */
    static void ofUrl(String url) {
        announce("in " + StrayCharacters.remove(url).split(url.contains("@") ? ":" : "[?;#]", 2)[0]);
    }

    /** Names the clients of the application or of a parent context. It creates no lazy one. */
    static void ofApplication(ConfigurableListableBeanFactory beans) {
        announce("in an existing client, so claviger.url has no effect here: "
                + Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, LockClient.class, true, false))
                        .map(name -> "the bean '" + name + "'" + description(beans.getSingleton(name)))
                        .collect(Collectors.joining(", ")));
    }

    /** Only the texts of Claviger's own classes are known to have no password. A mock must get no call. */
    private static String description(@Nullable Object bean) {
        return bean instanceof LockClient client
                        && client.getClass().getName().equals("io.claviger.BackendLockClient")
                        && client.backend().getClass().getName().matches("io\\.claviger\\.[^$]*")
                ? " (" + client.backend() + ")"
                : "";
    }

    private static void announce(String place) {
        LogFactory.getLog(Locked.class).info("The locks are " + place.replaceAll("\\p{Cc}", "?"));
    }
}
