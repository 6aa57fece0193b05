package io.claviger.postgresql;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Runs the contract on version 1 of the schema. */
@Tag("full")
@EnabledIfSystemProperty(named = "claviger.effort", matches = "\\d\\d+", disabledReason = "needs -Dclaviger.effort=10")
class FirstVersionContractTest extends DatabaseContract {
    @Override
    TestPostgres database() {
        return TestPostgres.shared();
    }

    @Override
    String install(TestPostgres database) {
        return database.install(1);
    }
}
