package io.claviger.postgresql;

import org.junit.jupiter.api.Tag;

/** Runs the contract through PgBouncer in transaction mode, without any option for it. */
@Tag("full")
class PgBouncerContractTest extends DatabaseContract {
    @Override
    TestServer database() {
        return TestServer.shared();
    }

    @Override
    TestServer entrance(TestServer database) {
        return closedAtEnd(database.startPgBouncer());
    }
}
