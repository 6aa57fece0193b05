package io.claviger.mysql;

import io.claviger.fixtures.TestMySql;

/** Runs the contract on MariaDB, with its own driver. */
class MariaDbContractTest extends DatabaseContract {
    @Override
    String jdbcUrl() {
        TestMySql server = TestMySql.shared();
        return server.jdbcUrl("mariadb", server.newDatabase(MySqlSchema.sql()));
    }
}
