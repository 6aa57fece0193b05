package io.claviger.spring;

import io.claviger.LockClient;
import io.claviger.client.RemoteConfig;
import io.claviger.internal.StrayCharacters;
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
        announce("in PostgreSQL, in the schema '" + schema + "' of " + database);
    }

    /** Any part of the address of an unknown backend could be a password, if the address has a login. */
    static void ofUrl(String url) {
        announce("in " + StrayCharacters.remove(url).split(url.contains("@") ? ":" : "[?;#]", 2)[0]);
    }

    /** Names the application's own clients. It creates no lazy one. */
    static void ofApplication(ConfigurableListableBeanFactory beans) {
        announce("in the application's own client, so claviger.url has no effect: "
                + Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, LockClient.class, true, false))
                        .map(name -> "the bean '" + name + "'" + description(beans.getSingleton(name)))
                        .collect(Collectors.joining(", ")));
    }

    /** Only the texts of Claviger's own classes are known to have no password. */
    private static String description(@Nullable Object bean) {
        return bean instanceof LockClient client && isOurs(client) && isOurs(client.backend())
                ? " (" + client.backend() + ")"
                : "";
    }

    private static boolean isOurs(@Nullable Object object) {
        return object != null && object.getClass().getName().startsWith("io.claviger.");
    }

    private static void announce(String place) {
        LogFactory.getLog(Locked.class).info("The locks are " + place.replaceAll("\\p{Cc}", "?"));
    }
}
