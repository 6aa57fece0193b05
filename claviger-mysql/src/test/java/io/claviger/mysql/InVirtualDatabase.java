package io.claviger.mysql;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.LockClient;
import io.claviger.fixtures.TestMySql;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** The base of tests that have new tables in the shared MariaDB, in virtual time, with two clients. */
abstract class InVirtualDatabase {
    private TestMySql server;
    private String name;
    private HikariDataSource pool;
    VirtualDatabase database;
    LockClient a;
    LockClient b;

    @BeforeEach
    final void open() {
        server = TestMySql.shared();
        name = server.newDatabase(MySqlSchema.sql());
        pool = VirtualDatabase.pool(server.jdbcUrl("mariadb", name), config -> {});
        database = new VirtualDatabase(pool, sharing());
        a = database.open();
        b = database.open();
    }

    /** Returns when the clients of {@link #database} share statements. */
    Sharing sharing() {
        return Sharing.OFF;
    }

    @AfterEach
    final void close() {
        if (database != null) {
            database.close();
            pool.close();
        }
    }

    final String jdbcUrl(String driver) {
        return server.jdbcUrl(driver, name);
    }

    final String sql(String script) {
        return server.sql(name, script);
    }

    /** Returns whether a statement writes a lock or a record. The check of a new connection has writes that change nothing. */
    static boolean isWrite(String sql) {
        return sql.matches("(UPDATE \\S+ (SET stamp = \\?|FORCE )|INSERT INTO \\S+ \\(stamp).*");
    }

    static SQLException brokenConnection() {
        return new SQLException("Connection reset");
    }
}
