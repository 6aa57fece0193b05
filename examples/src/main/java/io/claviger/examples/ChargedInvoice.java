package io.claviger.examples;

import io.claviger.LockClient;
import io.claviger.fence.Receipts;
import io.claviger.once.Once;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Charges an invoice in a run-once job. {@code examples/receipt/run} lets it die at the worst moment: just after its commit. */
public final class ChargedInvoice {
    private final String host;

    private ChargedInvoice(String host) {
        this.host = host;
    }

    /** Arguments: the address of the locks, the JDBC URL, the host's name, and the options. */
    public static void main(String[] args) throws Exception {
        ChargedInvoice invoice = new ChargedInvoice(args[2]);
        PGSimpleDataSource pool = List.of(args).contains("--die") ? invoice.new Mortal() : new PGSimpleDataSource();
        pool.setURL(args[1]);
        try (LockClient client = LockClient.connect(args[0])) {
            Optional<String> payment = List.of(args).contains("--without-receipt")
                    ? invoice.withoutReceipt(client, pool)
                    : invoice.withReceipt(client, pool);
            invoice.say("gets the result: " + payment.orElseThrow());
        }
    }

    private Optional<String> withReceipt(LockClient client, DataSource pool) throws Exception {
        Once job = client.once("invoice/7", "7");
        Optional<String> payment = Receipts.in(pool).call(job, (attempt, connection) -> charge(connection, 7));
        Receipts.in(pool).trim(Duration.ofDays(90));
        return payment;
    }

    private Optional<String> withoutReceipt(LockClient client, DataSource pool) throws Exception {
        return client.once("invoice/7", "7").call(attempt -> {
            try (Connection connection = pool.getConnection()) {
                connection.setAutoCommit(false);
                String payment = charge(connection, 7);
                connection.commit();
                return payment;
            }
        });
    }

    private String charge(Connection connection, int invoice) throws SQLException {
        say("charges invoice " + invoice);
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO charge VALUES (?)")) {
            insert.setInt(1, invoice);
            insert.executeUpdate();
        }
        return "charged by " + host;
    }

    private void say(String text) {
        System.out.println(host + " " + text);
    }

    /** Kills this process after a commit. */
    private final class Mortal extends PGSimpleDataSource {
        private static final long serialVersionUID = 1L;

        @Override
        public Connection getConnection() throws SQLException {
            Connection real = super.getConnection();
            return (Connection) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Connection.class}, (self, method, arguments) -> {
                        if (method.getName().equals("commit")) {
                            real.commit();
                            say("has committed, and is killed");
                            String pid = Long.toString(ProcessHandle.current().pid());
                            new ProcessBuilder("kill", "-KILL", pid).start().waitFor();
                        }
                        try {
                            return method.invoke(real, arguments);
                        } catch (InvocationTargetException failed) {
                            throw failed.getTargetException();
                        }
                    });
        }
    }
}
