package io.claviger.lab.receipts;

import io.claviger.LockClient;
import io.claviger.once.JobRuns;
import io.claviger.once.Once;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * A host of {@code lab/receipt-trial}. Its arguments are the address of the locks, and the JDBC URLs for invoices with and
 * without receipts. It runs the lines of its input side by side, and prints {@code ID ok WORD...} or {@code ID EXCEPTION} for each:
 *
 * <pre>
 * ID create                      creates the tables
 * ID charge INVOICE ATTEMPTS     charges an invoice with the payment ID. One whose name begins with r has a receipt
 * ID audit INVOICE               prints the state of its record, and its payments
 * </pre>
 */
public final class ReceiptWorker {
    private final LockClient client;
    private final InvoiceShop withReceipts;
    private final InvoiceShop without;

    private ReceiptWorker(String[] args) {
        this.client = LockClient.connect(args[0]);
        this.withReceipts = new InvoiceShop(args[1], 4, true);
        this.without = new InvoiceShop(args[2], 2, false);
    }

    public static void main(String[] args) throws IOException {
        ReceiptWorker worker = new ReceiptWorker(args);
        ExecutorService threads = Executors.newCachedThreadPool();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] words = line.split(" ", -1);
            threads.execute(() -> System.out.println(words[0] + " " + worker.outcome(words)));
        }
        Runtime.getRuntime().halt(0);
    }

    private String outcome(String[] words) {
        try {
            return "ok " + result(words);
        } catch (SQLException failed) {
            return "SQLException";
        } catch (InterruptedException | RuntimeException failed) {
            return failed.getClass().getSimpleName();
        }
    }

    private String result(String[] words) throws SQLException, InterruptedException {
        if (words[1].equals("create")) {
            withReceipts.createTables();
            return "";
        }
        Once job = client.once("invoice/" + words[2], words[2]);
        if (words[1].equals("audit")) {
            return JobRuns.of(client)
                            .get(job.name(), job.key())
                            .map(run -> run.state().word())
                            .orElse("none")
                    + " " + String.join(" ", without.payments(job.key()));
        }
        return (job.key().startsWith("r") ? withReceipts : without)
                .charge(job.withAttempts(Integer.parseInt(words[3])), words[0])
                .orElse("none");
    }
}
