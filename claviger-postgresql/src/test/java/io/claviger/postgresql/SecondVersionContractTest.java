package io.claviger.postgresql;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Runs the contract on version 2 of the schema, which has no short routines. */
@Tag("full")
@EnabledIfSystemProperty(named = "claviger.effort", matches = "\\d\\d+", disabledReason = "needs -Dclaviger.effort=10")
class SecondVersionContractTest extends DatabaseContract {
    @Override
    TestPostgres database() {
        return TestPostgres.shared();
    }

    @Override
    String install(TestPostgres database) {
        return database.install(2);
    }
}
