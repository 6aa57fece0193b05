package io.claviger.examples;

import io.claviger.FencingToken;
import io.claviger.LockClient;
import io.claviger.postgresql.PostgresConfig;
import java.util.LinkedHashMap;
import java.util.Map;
import javax.sql.DataSource;

/** The example of {@code docs/postgresql.md}, word for word. */
final class PostgresExample {
    private final Map<Integer, FencingToken> paid = new LinkedHashMap<>();

    void run(DataSource dataSource) throws InterruptedException {
        try (LockClient client = PostgresConfig.of(dataSource).connect()) {
            client.runLocked("invoices/42", lease -> pay(42, lease.token()));
        }
    }

    /** Returns the token of the last payment of each invoice. */
    Map<Integer, FencingToken> paid() {
        return Map.copyOf(paid);
    }

    private void pay(int invoice, FencingToken token) {
        paid.put(invoice, token);
    }
}
