package io.claviger.fence;

class MySqlE2eTest extends MySqlFamilyContract {
    @Override
    AccountDatabase start() {
        return AccountDatabase.fresh("mysql");
    }

    @Override
    String reconnecting() {
        return "&autoReconnect=true";
    }

    @Override
    int streaming() {
        return Integer.MIN_VALUE;
    }
}
