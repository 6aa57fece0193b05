package traffic;

import com.zaxxer.hikari.HikariDataSource;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;

/** A PostgreSQL or MariaDB with a schema for each tenant. */
final class Database implements AutoCloseable {
    private static final List<String> TENANTS = List.of(Tenant.DEFAULT, Tenant.NORTH);
    private static final String TABLES = """
            CREATE SCHEMA %1$s;
            CREATE TABLE %1$s.home (name varchar(40));
            INSERT INTO %1$s.home VALUES ('%2$s');
            CREATE TABLE %1$s.journal (id varchar(40) PRIMARY KEY, tenant varchar(40));
            CREATE TABLE %1$s.claviger_fence (name %3$s PRIMARY KEY, token bigint NOT NULL);
            CREATE TABLE %1$s.claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL, run_key text NOT NULL,
                result %4$s, created timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP)""";
    private static final String TAKE_ROWS = """
            DELETE FROM %1$s.journal RETURNING concat('%2$s:', id);
            DELETE FROM %1$s.claviger_receipt RETURNING '%2$s:receipt'""";

    private final String url;
    private final Connection admin;

    Database(String url) throws SQLException {
        this.url = url;
        this.admin = DriverManager.getConnection(url + (isPostgres() ? "" : "&allowMultiQueries=true"));
        for (String tenant : TENANTS) {
            execute(TABLES.formatted(
                    schemaOf(tenant),
                    tenant,
                    isPostgres() ? "text" : "varbinary(700)",
                    isPostgres() ? "bytea" : "mediumblob"));
        }
    }

    boolean isPostgres() {
        return url.startsWith("jdbc:postgresql");
    }

    String product() {
        return isPostgres() ? "PostgreSQL" : "MariaDB";
    }

    String schemaOf(String tenant) {
        return "tenant_" + tenant;
    }

    /** Moves a connection into the schema of a tenant. On PostgreSQL, a rollback undoes that. */
    Connection use(Connection connection, String tenant) throws SQLException {
        if (isPostgres()) {
            connection.setSchema(schemaOf(tenant));
        } else {
            connection.setCatalog(schemaOf(tenant));
        }
        return connection;
    }

    HikariDataSource pool(String tenant, boolean autoCommit) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        if (isPostgres()) {
            pool.addDataSourceProperty("currentSchema", schemaOf(tenant));
        } else {
            pool.setCatalog(schemaOf(tenant));
        }
        pool.setMinimumIdle(0);
        pool.setAutoCommit(autoCommit);
        return pool;
    }

    /** Inserts the receipt of a run whose record is lost. */
    void plantReceipt(String tenant, String job, String key) throws SQLException, NoSuchAlgorithmException {
        byte[] id = MessageDigest.getInstance("SHA-256")
                .digest((job.length() + ":" + job + key).getBytes(StandardCharsets.UTF_8));
        execute("INSERT INTO %s.claviger_receipt (id, job, run_key, result) VALUES ('%s', '%s', '%s', 'earlier')"
                .formatted(schemaOf(tenant), HexFormat.of().formatHex(id), job, key));
    }

    /** Deletes all committed work and receipts, and returns them as {@code TENANT:ROW}. */
    List<String> takeRows() throws SQLException {
        String sql = TENANTS.stream()
                .map(tenant -> TAKE_ROWS.formatted(schemaOf(tenant), tenant))
                .collect(Collectors.joining(";"));
        List<String> rows = new ArrayList<>();
        try (Statement statement = admin.createStatement()) {
            for (boolean hasMore = statement.execute(sql); hasMore; hasMore = statement.getMoreResults()) {
                ResultSet deleted = statement.getResultSet();
                while (deleted.next()) {
                    rows.add(deleted.getString(1));
                }
            }
        }
        Collections.sort(rows);
        return rows;
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = admin.createStatement()) {
            statement.execute(sql);
        }
    }

    @Override
    public void close() throws SQLException {
        admin.close();
    }
}
