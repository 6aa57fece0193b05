package io.claviger.fence;

class MySqlE2eTest extends MySqlFamilyContract {
    @Override
    Database start() {
        return new Database("mysql");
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
