package io.claviger.fence;

import javax.sql.DataSource;

class MariaDbE2eTest extends MySqlFamilyContract {
    @Override
    AccountDatabase start() {
        return AccountDatabase.fresh("mariadb");
    }

    @Override
    DataSource readOnly() {
        return FencedDataSource.over(database().source("&assureReadOnly=true"));
    }

    @Override
    String reconnecting() {
        return "&transactionReplay=true";
    }

    @Override
    int streaming() {
        return 1;
    }
}
