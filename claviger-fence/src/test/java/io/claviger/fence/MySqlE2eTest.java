package io.claviger.fence;

import javax.sql.DataSource;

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
