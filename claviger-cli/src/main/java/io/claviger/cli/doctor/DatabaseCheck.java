package io.claviger.cli.doctor;

import io.claviger.ClavigerException;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.command.DatabaseBackend;
import io.claviger.cli.command.PostgresBackend;
import io.claviger.cli.output.LockFormatter;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.ServerStatus;
import io.claviger.postgresql.PostgresSchema;
import io.claviger.wire.ProtocolTexts;
import io.claviger.wire.ProtocolTexts.Durability;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** Checks whether the commands of this host can use their database: the login, the schema, the rights and the settings. */
final class DatabaseCheck {

    /** The waiters of an election among three instances. */
    private static final int COSTLY_QUEUE = 2;

    private DatabaseCheck() {}

    /** Reports the findings, and returns whether the test of a lock can follow. */
    static boolean isReadyForLock(DatabaseBackend database, ConnectionSettings connection, FindingsPrinter findings) {
        try (RemoteAdmin admin = database.openAdmin(connection)) {
            ServerStatus status = admin.status();
            findings.ok("The database " + database.describe() + " responds. " + status.version() + ", up "
                    + LockFormatter.age(status.uptime()));
            if (database instanceof PostgresBackend postgres) {
                checkPostgres(postgres, status, findings);
                return true;
            }
            findings.ok("It is writable and has Claviger's tables, and this user may read and write them");
            admin.warnings().forEach(findings::fault);
            if (!Durability.DATABASE.is(status.durability()) && admin.warnings().isEmpty()) {
                findings.ok("It does not flush each commit, so a restart ends all locks. To keep them, set"
                        + " innodb_flush_log_at_trx_commit = 1 and sync_binlog = 1");
            }
            if (status.waiters() >= COSTLY_QUEUE) {
                mentionLongestQueue(admin, findings);
            }
            // The request for a lock would only wait for the end of the pause.
            Optional<String> pause = database.pause(connection);
            pause.ifPresent(text -> findings.fault("No lock can be granted yet: " + text
                    + ". The pause starts when a client first tries to write. If it keeps coming back, connect all"
                    + " clients to the same primary"));
            return pause.isEmpty();
        } catch (ClavigerException failed) {
            findings.fault(String.valueOf(failed.getMessage()));
            return false;
        }
    }

    /** Each member of a queue rewrites the whole row at its heartbeat, so the cost grows with the square of their number. */
    private static void mentionLongestQueue(RemoteAdmin admin, FindingsPrinter findings) {
        NavigableMap<Integer, String> namesByWaiters = new TreeMap<>();
        admin.forEachLock("", lock -> namesByWaiters.putIfAbsent(lock.waiting(), lock.name()));
        Map.Entry<Integer, String> longest =
                namesByWaiters.tailMap(COSTLY_QUEUE, true).lastEntry();
        if (longest != null) {
            findings.ok("'" + longest.getValue() + "' has " + longest.getKey() + " waiters. If they stay, as in an"
                    + " election, their heartbeats fill the binary log: about 0.07 GB a day for 3 instances, and 5 GB"
                    + " for 30. A longer session-ttl reduces that");
        }
    }

    private static void checkPostgres(PostgresBackend database, ServerStatus status, FindingsPrinter findings) {
        findings.ok("It is a primary, and this role may use the schema " + database.schema());
        if (ProtocolTexts.schemaVersionIn(status.version()).orElse(PostgresSchema.VERSION) < PostgresSchema.VERSION) {
            findings.ok("This version of the schema works, but version " + PostgresSchema.VERSION
                    + " is faster. To upgrade, apply the SQL of claviger schema again");
        }
        if (!Durability.DATABASE.is(status.durability())) {
            findings.fault("The database runs without fsync, so a power failure can damage it, and a job can run again."
                    + " Set fsync = on in postgresql.conf. Otherwise apply the SQL of claviger schema again, so that"
                    + " the locks pause after a crash");
        }
    }
}
