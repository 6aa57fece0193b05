package io.claviger.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that each statement that confirms a renewal keeps others out. The contract has more cases, but is slow. */
class RenewalsTest {
    @Test
    void S6_callsAndHeartbeatsRenewInTheDatabase() throws SQLException {
        TestPostgres database = TestPostgres.shared();
        String schema = database.install();
        try (Connection connection = PostgresContractBackend.prepare(database, schema);
                PostgresContractBackend backend = new PostgresContractBackend(database.url(), schema, connection);
                LockClient holder = backend.open();
                LockClient other = backend.open()) {
            assertThat(holder.lock("session").tryAcquire()).isPresent();
            assertThat(holder.lock("automatic", LockOptions.lease(Duration.ofSeconds(10)))
                            .tryAcquire())
                    .isPresent();
            Lease manual = holder.lock("manual", LockOptions.manualLease(Duration.ofSeconds(12)))
                    .tryAcquire()
                    .orElseThrow();

            backend.advance(Duration.ofSeconds(8));
            manual.renew();
            backend.advance(Duration.ofSeconds(8));
            manual.renew(Duration.ofSeconds(10));
            backend.advance(Duration.ofSeconds(8));

            for (String name : List.of("automatic", "manual")) {
                assertThat(other.lock(name).tryAcquire()).as(name).isEmpty();
            }

            // Without the heartbeats of those 24 s, the session would end within this step of the database's clock.
            Duration almostTtl = TestPostgres.config(database.url(), schema)
                    .build()
                    .sessionTtl()
                    .minusSeconds(12);
            backend.sql("UPDATE now SET now = later(now, " + almostTtl.toNanos() + ")");
            try (LockClient later = backend.open()) {
                assertThat(later.lock("session").tryAcquire()).isEmpty();
            }
        }
    }
}
