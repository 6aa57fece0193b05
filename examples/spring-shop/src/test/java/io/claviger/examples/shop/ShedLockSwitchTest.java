package io.claviger.examples.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.postgresql.PostgresSchema;
import io.claviger.shedlock.ClavigerLockProvider;
import io.claviger.testkit.PostgresServer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Runs the manual's rolling switch from ShedLock's JDBC provider. */
@Tag("full") // starts a database
class ShedLockSwitchTest {
    @Bean
    LockProvider lockProvider(LockClient client, DataSource dataSource) {
        LockProvider previous = new JdbcTemplateLockProvider(dataSource);
        return new ClavigerLockProvider(client).alongWith(previous);
    }

    @Test
    void theNodesOfEachDeploymentExcludeEachOther() {
        String url = PostgresServer.newDatabase(
                PostgresSchema.sql(),
                "CREATE TABLE shedlock (name text PRIMARY KEY, lock_until timestamp, locked_at timestamp, locked_by text)");
        DataSource database = new DriverManagerDataSource(url);
        try (LockClient client = LockClient.connect(url + "&connect-timeout=1m")) {
            LockProvider before = new JdbcTemplateLockProvider(database);
            LockProvider between = lockProvider(client, database);
            LockProvider after = new ClavigerLockProvider(client);
            assertExcludes(before, between, "a");
            assertThat(client.holders("a"))
                    .as("an unused lock has no minimum time")
                    .isEmpty();
            assertExcludes(between, before, "b");
            assertExcludes(between, between, "c");
            assertExcludes(between, after, "d");
            assertExcludes(after, between, "e");

            assertThat(List.of(before, after))
                    .as("without the step between, both run")
                    .allMatch(node -> node.lock(job("f", 0)).isPresent());
        }
    }

    private static void assertExcludes(LockProvider first, LockProvider second, String name) {
        SimpleLock running = first.lock(job(name, 0)).orElseThrow();
        assertThat(second.lock(job(name, 1))).isEmpty();
        running.unlock();
        second.lock(job(name, 0)).orElseThrow().unlock();
        first.lock(job(name, 1)).orElseThrow().unlock();
        assertThat(second.lock(job(name, 1))).as("within lockAtLeastFor").isEmpty();
    }

    private static LockConfiguration job(String name, int leastHours) {
        return new LockConfiguration(Instant.now(), name, Duration.ofHours(2), Duration.ofHours(leastHours));
    }
}
