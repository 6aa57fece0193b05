package io.claviger.postgresql;

import org.junit.jupiter.api.Tag;

/** Runs the contract on the PostgreSQL of this machine. */
@Tag("full")
class DirectContractTest extends DatabaseContract {
    @Override
    TestPostgres database() {
        return TestPostgres.shared();
    }
}
