package io.claviger.lab.receipts;

import io.claviger.LockClient;
import io.claviger.lab.NameValueArguments;
import java.sql.SQLException;
import java.util.Locale;
import java.util.UUID;

/** Runs jobs with and without a receipt in turns, and prints the microseconds of a job as one line of JSON for each round. */
public final class ReceiptCost {
    private ReceiptCost() {}

    public static void main(String[] args) throws SQLException, InterruptedException {
        NameValueArguments arguments = new NameValueArguments(args);
        String locks = arguments.text("locks");
        String database = arguments.text("database");
        long warmUp = arguments.number("warmup", 20, 0, 1_000);
        long rounds = arguments.number("rounds", 15, 1, 1_000);
        long jobs = arguments.number("jobs", 100, 1, 100_000);
        arguments.finish();
        try (LockClient client = LockClient.connect(locks);
                InvoiceShop with = new InvoiceShop(database, 1, true);
                InvoiceShop without = new InvoiceShop(database, 1, false)) {
            with.createTables();
            for (long round = -warmUp; round < rounds; round++) {
                double withNanos = 0;
                double withoutNanos = 0;
                for (long job = 0; job < jobs; job++) {
                    withNanos += nanos(client, with);
                    withoutNanos += nanos(client, without);
                }
                if (round >= 0) {
                    System.out.printf(
                            Locale.ROOT,
                            "{\"with\": %.0f, \"without\": %.0f, \"ratio\": %.2f}%n",
                            withNanos / jobs / 1_000,
                            withoutNanos / jobs / 1_000,
                            withNanos / withoutNanos);
                }
            }
        }
    }

    private static long nanos(LockClient client, InvoiceShop shop) throws SQLException, InterruptedException {
        String invoice = UUID.randomUUID().toString();
        long start = System.nanoTime();
        shop.charge(client.once("invoice/" + invoice, invoice), "payment");
        return System.nanoTime() - start;
    }
}
