package io.claviger.fence;

import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;

@Tag("release")
class MySqlE2eTest extends MySqlFamilyContract {
    @Override
    AccountDatabase start() {
        return AccountDatabase.fresh("mysql");
    }

    @Override
    DataSource reconnecting() {
        return database().source("&autoReconnect=true");
    }

    @Override
    int streaming() {
        return Integer.MIN_VALUE;
    }
}
