package io.claviger.spring.autoconfigure;

import io.claviger.internal.text.StrayCharacters;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings of the locks. A misspelled property stops the application. An empty property counts as not set.
 *
 * <p>A {@code datasource:} URL accepts {@code session-ttl}, {@code connect-timeout}, {@code label} and {@code lazy},
 * on PostgreSQL also {@code schema} and {@code listen}, and on MySQL {@code share-statements}.
 * With {@code lazy=true}, the application starts even if the
 * database refuses it. The user defaults to that of the URL, then to {@code PGUSER} for {@code postgresql://}, and then
 * to that of the operating system.
 *
 * @param url the address of the locks, such as claviger://lock1?ca=ca.pem, jdbc:postgresql://db/shop,
 *     mysql://db/shop, dynamodb:TABLE, or local: for tests. With claviger-postgresql or claviger-mysql, the default is the application's DataSource
 * @param username the user that logs in to the database in the URL
 * @param password the password of the server, or of the database in the URL
 * @param fence whether the databases of the application refuse the transactions of earlier lock holders. This needs
 *     claviger-fence
 * @param lockFirst whether a method without once or oncePer takes its lock before aspects, authorization, validation and retries. While
 *     this is not set, authorization and validation run both before the lock and under it. With false, they run only before it
 * @param failFast whether calls fail at once after an outage of the server or the database has lasted for connect-timeout. Otherwise each
 *     call waits for that long, and keeps its thread and its database connection meanwhile. While this is not set, only web requests and transactions
 *     fail at once, and other calls of annotated methods wait for the end of the outage
 * @param databaseType the type of the DataSource that keeps the locks: postgresql, mysql or mariadb. Only an application with both
 *     claviger-postgresql and claviger-mysql needs it, and the default is then postgresql
 * @param permitPerFuture whether each future of a locked method has its own permit until it completes. Otherwise
 *     the futures that one transaction or one locked caller starts share a permit
 */
@ConfigurationProperties(prefix = "claviger", ignoreUnknownFields = false)
record ClavigerProperties(
        @DefaultValue(ClavigerProperties.DEFAULT_URL) String url,
        @Nullable String username,
        @Nullable String password,
        @DefaultValue("false") Boolean fence,
        @Nullable Boolean lockFirst,
        @DefaultValue("true") Boolean failFast,
        @Nullable String databaseType,
        @DefaultValue("true") Boolean permitPerFuture) {
    static final String DEFAULT_URL = "claviger://localhost";

    ClavigerProperties {
        url = StrayCharacters.remove(url).isEmpty() ? DEFAULT_URL : url;
        username = username == null || StrayCharacters.remove(username).isEmpty()
                ? null
                : StrayCharacters.remove(username);
        password = password == null || password.lines().allMatch(String::isEmpty) ? null : password;
    }
}
