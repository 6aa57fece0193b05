package io.claviger.lab.crash;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** A primary and an asynchronous replica. They swap their roles at each failover, because a new server takes long to set up. */
final class ReplicatedMySql implements MySqlServers {
    private static final String BINLOG = "BINLOG=on";

    private final Path folder;
    private MySqlServer primary;
    private MySqlServer replica;

    /** Starts both servers at once. The second one stays idle until {@link #makeLaggingReplica}. */
    ReplicatedMySql(Path folder, String kind) throws IOException, InterruptedException, ExecutionException {
        this.folder = folder;
        FutureTask<MySqlServer> second =
                new FutureTask<>(() -> new MySqlServer(folder.resolve("database-1"), kind, BINLOG));
        new Thread(second).start();
        try {
            primary = new MySqlServer(folder.resolve("database-0"), kind, BINLOG);
        } finally {
            // Only a server that has started can be ended.
            replica = second.get();
        }
    }

    @Override
    public List<MySqlServer> writable() {
        return List.of(primary);
    }

    /** Lets the replica follow the primary for a while, and then stops its replication. It lacks all commits after this call. */
    void makeLaggingReplica(int millis) throws IOException, InterruptedException {
        replica.sql("CREATE DATABASE IF NOT EXISTS test", "SET GLOBAL read_only = ON");
        List<String> start = copyTables();
        String word = primary.isMySql() ? "SOURCE" : "MASTER";
        replica.sql(
                (primary.isMySql() ? "CHANGE REPLICATION SOURCE" : "CHANGE MASTER") + " TO " + word
                        + "_HOST = '127.0.0.1', " + word + "_USER = 'root', " + word + "_PORT = "
                        + primary.address().getPort() + ", " + word + "_LOG_FILE = '" + start.get(0) + "', " + word
                        + "_LOG_POS = " + start.get(1),
                "START REPLICA");
        Thread.sleep(millis);
        List<String> end = primary.sql(positionQuery());
        List<String> events = replica.sql("SELECT " + word + "_POS_WAIT('" + end.get(0) + "', " + end.get(1) + ", "
                + Retrier.TIMEOUT_SECONDS + ")");
        if (!events.get(0).matches("\\d+")) {
            throw new IOException("the replica does not follow the primary: " + replica.sql("SHOW REPLICA STATUS"));
        }
        replica.sql("STOP REPLICA", "RESET REPLICA ALL");
    }

    /** Lets the replica accept writes before its promotion, as the copy of a planned switch often does, and returns it. */
    MySqlServer openReplica() throws IOException {
        replica.sql("SET GLOBAL read_only = OFF");
        return replica;
    }

    /** Copies the tables, and returns the file and the position of the binary log that belong to the copy. */
    private List<String> copyTables() throws IOException, InterruptedException {
        Path dump = folder.resolve("replica.sql");
        List<String> position;
        // The option --master-data of mariadb-dump does not work with MySQL.
        try (Connection connection = primary.connect()) {
            MySqlServer.sql(connection, "LOCK TABLES test.claviger READ, test.claviger_control READ");
            position = MySqlServer.sql(connection, positionQuery());
            primary.dump(dump);
        } catch (SQLException failed) {
            throw new IOException("the primary cannot be copied: " + failed, failed);
        }
        replica.restore(dump);
        return position;
    }

    private String positionQuery() {
        return primary.isMySql() ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS";
    }

    /**
     * Kills the primary and promotes the replica. The clients may reach the replica while it is still read-only. This must take less time
     * than a session, so it starts no program.
     */
    void failOver(SqlRelay relay) throws IOException {
        MySqlServer old = primary;
        primary = replica;
        replica = old;
        old.kill();
        relay.route(writable());
        relay.cutAll();
        primary.sql("SET GLOBAL read_only = OFF");
    }

    /** Starts the server that {@link #failOver} has killed. No client reaches it. */
    void restartFormerPrimary() throws IOException, InterruptedException {
        replica.restart();
    }
}
