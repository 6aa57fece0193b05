package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SlowLinkWarningTest {
    private final Logger logger = Logger.getLogger("io.claviger.postgresql");
    private final List<String> warnings = new CopyOnWriteArrayList<>();

    @BeforeEach
    void collectWarnings() {
        logger.setFilter(line -> {
            warnings.add(line.getLevel() + " " + line.getMessage());
            return false;
        });
    }

    @AfterEach
    void stopCollecting() {
        logger.setFilter(null);
    }

    /** Lets the database run a statement whenever a large call arrives, for as long as the table {@code trouble} has a row. */
    private static String installWithTrouble(String statement) {
        String schema = TestPostgres.shared().install();
        TestPostgres.shared().sql("""
                CREATE SEQUENCE %1$s.calls;
                CREATE TABLE %1$s.trouble AS SELECT true AS present;
                DO $$ BEGIN EXECUTE regexp_replace(pg_get_functiondef('%1$s.commit_exchange'::regproc), 'BEGIN',
                    $new$ BEGIN IF length(batch::text) > 50000 AND EXISTS (SELECT FROM %1$s.trouble) THEN
                        PERFORM nextval('%1$s.calls'); %2$s;
                    END IF; $new$);
                END $$""".formatted(schema, statement));
        return schema;
    }

    /** Writes a large record, and ends the trouble once the client has sent it that often. */
    private static void writeLargeRecord(String schema, int attempts, Duration sessionTtl) throws Exception {
        TestPostgres server = TestPostgres.shared();
        try (LockClient client = TestPostgres.config(server.url(), schema)
                .sessionTtl(sessionTtl)
                .build()
                .connect()) {
            CompletableFuture<?> write = client.keyValues().putAsync("k", Value.bytes(new byte[60 * 1024]));
            await().atMost(Duration.ofMinutes(3))
                    .until(() ->
                            Integer.parseInt(server.sql("SELECT last_value FROM " + schema + ".calls")) >= attempts);
            server.sql("DELETE FROM " + schema + ".trouble");
            write.get(60, SECONDS);
        }
    }

    @Test
    @Tag("full")
    @Tag("release")
    void aLargeWriteThatKeepsTimingOutCausesOneWarning() throws Exception {
        writeLargeRecord(installWithTrouble("PERFORM pg_sleep(12); RAISE query_canceled"), 5, Duration.ofSeconds(9));

        assertThat(warnings).singleElement().asString().contains("WARNING", "keep timing out", "session-ttl");
    }

    @Test
    @Tag("full")
    @Tag("release")
    void withALongSessionTheTimeoutsOfTheSocketCauseTheWarning() throws Exception {
        writeLargeRecord(installWithTrouble("PERFORM pg_sleep(32); RAISE query_canceled"), 4, Duration.ofMinutes(10));

        assertThat(warnings).singleElement().asString().contains("keep timing out");
    }

    @Test
    void aLargeWriteThatMeetsErrorsCausesNoWarning() throws Exception {
        writeLargeRecord(installWithTrouble("RAISE lock_not_available"), 5, Duration.ofMinutes(2));

        assertThat(warnings).isEmpty();
    }

    @Test
    void onlyThreeTimeoutsInARowCauseAWarning() {
        SlowLinkWarning warning = new SlowLinkWarning();
        warning.recordTimeout();
        warning.recordTimeout();
        warning.recordSuccess();
        warning.recordTimeout();
        warning.recordTimeout();
        assertThat(warnings).isEmpty();

        warning.recordTimeout();
        assertThat(warnings).hasSize(1);
    }
}
