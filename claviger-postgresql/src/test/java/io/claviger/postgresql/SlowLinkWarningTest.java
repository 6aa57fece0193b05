package io.claviger.postgresql;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Origin;
import io.claviger.kv.Value;
import io.claviger.postgresql.PostgresRequestQueue.WorkBatch;
import io.claviger.wire.Request;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SlowLinkWarningTest {
    private static final Command PUT =
            new Command.PutRecord(Origin.NONE, "k", Bytes.copyOf(new byte[1]), 0, 0, Optional.empty());
    private static final WorkBatch WRITE =
            new WorkBatch(List.of(new Request.Apply(1, PUT)), null, 0, 1, 0, false, false);
    private static final WorkBatch VERIFY =
            new WorkBatch(List.of(), new Request.Verify(List.of()), 0, 1, 0, false, false);

    private final Logger logger = Logger.getLogger("io.claviger.postgresql");
    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private final SlowLinkWarning warning = new SlowLinkWarning();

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

    private void succeedInTime(WorkBatch work) throws SQLException {
        warning.observe(work, new PostgresRequestQueue(), performed -> {});
    }

    private void succeedTooLate() throws SQLException {
        PostgresRequestQueue queue = new PostgresRequestQueue();
        warning.observe(WRITE, queue, performed -> queue.close());
    }

    private void failWith(Throwable cause) {
        SQLException failed = new SQLException(cause);
        assertThatThrownBy(() -> warning.observe(WRITE, new PostgresRequestQueue(), performed -> {
                    throw failed;
                }))
                .isSameAs(failed);
    }

    @Test
    void onlyThreeTimeoutsWithoutASuccessfulRequestCauseAWarning() throws SQLException {
        succeedTooLate();
        succeedTooLate();
        succeedInTime(WRITE);
        succeedTooLate();
        succeedInTime(VERIFY);
        failWith(new SocketTimeoutException());
        failWith(new IllegalStateException("no timeout"));
        assertThat(warnings).isEmpty();

        succeedTooLate();
        assertThat(warnings).hasSize(1);
    }

    @Test
    void theLastCallsOfAClosedStreamAreNoTimeouts() throws SQLException {
        PostgresRequestQueue queue = new PostgresRequestQueue();
        queue.close();
        List<WorkBatch> performed = new CopyOnWriteArrayList<>();
        for (int call = 0; call < 5; call++) {
            warning.observe(WRITE, queue, performed::add);
        }

        assertThat(performed).hasSize(5);
        assertThat(warnings).isEmpty();
    }

    /** Writes a large record under a lock. During the first attempts, the database runs a statement that makes trouble. */
    private static void writeLargeRecord(String trouble, int troubledAttempts, Duration sessionTtl) throws Exception {
        TestPostgres server = TestPostgres.shared();
        String schema = server.install();
        server.sql("""
                CREATE SEQUENCE %1$s.calls;
                DO $$ BEGIN EXECUTE regexp_replace(pg_get_functiondef('%1$s.commit_exchange'::regproc), 'BEGIN',
                    $new$ BEGIN IF length(batch::text) > 50000 THEN
                        IF nextval('%1$s.calls') <= %2$d THEN %3$s; END IF;
                    END IF; $new$);
                END $$""".formatted(schema, troubledAttempts, trouble));
        try (LockClient client = TestPostgres.config(server.url(), schema)
                        .sessionTtl(sessionTtl)
                        .build()
                        .connect();
                Lease held = client.lock("a").acquire()) {
            client.keyValues().putAsync("k", Value.bytes(new byte[60_000])).get(150, SECONDS);
            assertThat(held.isValid()).isTrue();
        }
        assertThat(Integer.parseInt(server.sql("SELECT last_value FROM " + schema + ".calls")))
                .isGreaterThan(troubledAttempts);
    }

    @Test
    void aLargeWriteThatMeetsErrorsCausesNoWarning() throws Exception {
        writeLargeRecord("RAISE lock_not_available", 4, Duration.ofMinutes(2));

        assertThat(warnings).isEmpty();
    }

    @Test
    @Tag("full")
    @Tag("release")
    void aLargeWriteThatKeepsDelayingTheHeartbeatCausesOneWarning() throws Exception {
        writeLargeRecord("PERFORM pg_sleep(12); RAISE query_canceled", 4, Duration.ofSeconds(9));

        assertThat(warnings).singleElement().asString().contains("WARNING", "keep timing out", "session-ttl");
    }

    @Test
    @Tag("full")
    @Tag("release")
    void withALongSessionTheTimeoutsOfTheSocketCauseTheWarning() throws Exception {
        writeLargeRecord("PERFORM pg_sleep(32); RAISE query_canceled", 3, Duration.ofMinutes(10));

        assertThat(warnings).singleElement().asString().contains("keep timing out");
    }
}
