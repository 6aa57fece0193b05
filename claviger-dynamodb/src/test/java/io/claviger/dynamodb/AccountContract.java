package io.claviger.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.dynamodb.aws.AwsOptions;
import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.items.LynkItemLayout;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.kv.Value;
import io.claviger.spi.SystemTimeSource;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.LockClientContract;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.services.dynamodb.DynamoDbServiceClientConfiguration;

/** The program of {@code lab/aws-contract}: runs the contract in the user's account, on tables that it creates and deletes. */
final class AccountContract {
    private static final int FAILED = 1;
    private static final int NOT_RUN = 2;
    private static final int TRACE_LINES = 12;

    /** Most tests only wait for leases to end. */
    private static final String AT_ONCE = "16";

    private static volatile @Nullable AccountContract running;

    private final OwnedSdkClient sdk;
    private final DynamoTables tables;
    private final String prefix = "claviger-contract-" + UUID.randomUUID() + "-";
    private final List<String> created = new ArrayList<>();
    private boolean ending;

    private AccountContract(OwnedSdkClient sdk) {
        this.sdk = sdk;
        this.tables = DynamoTables.builder().client(sdk.client()).open();
    }

    /** @param words nothing, or the endpoint */
    public static void main(String[] words) throws IOException {
        int status;
        try {
            Optional<URI> endpoint = Arrays.stream(words).findFirst().map(URI::create);
            AwsOptions options =
                    new AwsOptions(Optional.empty(), Optional.empty(), endpoint, false, System.err::println);
            status = new AccountContract(OwnedSdkClient.open(
                            options, DynamoTableConnector.MAX_ATTEMPTS, DynamoConfig.DEFAULT_CONNECT_TIMEOUT))
                    .run();
        } catch (ClavigerException | IllegalArgumentException failed) {
            System.err.println("lab/aws-contract: " + failed.getMessage());
            status = NOT_RUN;
        }
        System.exit(status);
    }

    private int run() throws IOException {
        if (!agrees()) {
            System.out.println("Nothing was created.");
            return NOT_RUN;
        }
        running = this;
        Runtime.getRuntime().addShutdownHook(new Thread(this::deleteTables));
        for (DynamoLayout layout : DynamoLayout.values()) {
            create(layout);
        }
        boolean kept = test();
        return deleteTables() && kept ? 0 : FAILED;
    }

    private boolean agrees() throws IOException {
        DynamoDbServiceClientConfiguration settings = sdk.client().serviceClientConfiguration();
        AwsCredentials credentials = sdk.credentials().provider().resolveCredentials();
        System.out.println("This creates three tables " + prefix
                + "*, tests locks and records on them for some minutes, and deletes them.");
        System.out.println(
                "  account:  " + credentials.accountId().orElse("that of the key " + credentials.accessKeyId()));
        System.out.println("  region:   " + settings.region());
        System.out.println("  endpoint: "
                + settings.endpointOverride().map(URI::toString).orElse("AWS, which bills the requests"));
        System.out.print("Continue? [y/N] ");
        System.out.flush();
        String response = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
        return response != null && response.strip().matches("(?i)y|yes");
    }

    private String table(DynamoLayout layout) {
        return prefix + TableSchema.layoutName(layout);
    }

    /** Synchronized with {@link #deleteTables}, because DynamoDB refuses to delete a table that it is still creating. */
    private synchronized void create(DynamoLayout layout) {
        if (!ending) {
            // The table may exist even if the call fails.
            created.add(table(layout));
            System.out.println("creating " + table(layout));
            if (tables.create(table(layout), TableOptions.of(layout)) instanceof TableCreation.Created made) {
                made.shortcomings().forEach(System.err::println);
            }
        }
    }

    private boolean test() {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        String parallel = "junit.jupiter.execution.parallel.";
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClasses(
                                        NativeTable.class, LynkTable.class, DynalockTable.class, BusySemaphore.class))
                                .configurationParameter(parallel + "enabled", "true")
                                .configurationParameter(parallel + "mode.default", "concurrent")
                                .configurationParameter(parallel + "config.strategy", "fixed")
                                .configurationParameter(parallel + "config.fixed.parallelism", AT_ONCE)
                                .configurationParameter(parallel + "config.fixed.max-pool-size", AT_ONCE)
                                .configurationParameter("junit.jupiter.execution.timeout.mode", "disabled")
                                .build(),
                        listener);
        return report(listener.getSummary());
    }

    /** After an interrupt, the tests fail for want of their tables, which is not worth a report. */
    private synchronized boolean report(TestExecutionSummary summary) {
        if (!ending) {
            summary.printFailuresTo(new PrintWriter(System.out, true, StandardCharsets.UTF_8), TRACE_LINES);
            System.out.println(summary.getTestsSucceededCount() + " passed, " + summary.getTotalFailureCount()
                    + " failed, " + summary.getTestsAbortedCount() + " skipped for features that a layout lacks");
        }
        return summary.getTotalFailureCount() == 0 && summary.getTestsSucceededCount() > 0;
    }

    /** Returns whether all tables are gone. */
    private synchronized boolean deleteTables() {
        ending = true;
        boolean gone = true;
        for (String table : created) {
            try {
                System.out.println((tables.delete(table) ? "deleted " : "there is no ") + table);
            } catch (ClavigerException failed) {
                gone = false;
                System.err.println("lab/aws-contract: " + failed.getMessage()
                        + ". Delete the table with: claviger table delete --any " + table);
            }
        }
        created.clear();
        return gone;
    }

    private static ContractBackend space(DynamoLayout kind, LockItemLayout layout) {
        AccountContract account = Objects.requireNonNull(running, "run lab/aws-contract");
        return new SdkContractBackend(account.sdk.client(), account.table(kind), layout) {
            @Override
            public Duration lease() {
                return Duration.ofSeconds(10);
            }

            @Override
            public void advance(Duration by) {
                try {
                    Thread.sleep(by.toMillis());
                } catch (InterruptedException interrupted) {
                    throw new AssertionError(interrupted);
                }
            }
        };
    }

    static final class NativeTable extends LockClientContract {
        @Override
        protected ContractBackend openBackend() {
            return space(DynamoLayout.NATIVE, new NativeItemLayout(SystemTimeSource.INSTANCE));
        }
    }

    static final class LynkTable extends LockClientContract {
        @Override
        protected ContractBackend openBackend() {
            return space(DynamoLayout.LYNK, new LynkItemLayout(SystemTimeSource.INSTANCE, true));
        }
    }

    static final class DynalockTable extends LockClientContract {
        @Override
        protected ContractBackend openBackend() {
            return space(DynamoLayout.DYNALOCK, new DynalockItemLayout(SystemTimeSource.INSTANCE, true));
        }
    }

    /** An emulator never lets transactions conflict, so this test matters most in an account. */
    static final class BusySemaphore {
        private static final int HOLDERS = 8;
        private static final int ROUNDS = 20;

        @Test
        void holdersKeepTheirPermitsWhileTheOthersWrite() {
            ContractBackend space = space(DynamoLayout.NATIVE, new NativeItemLayout(SystemTimeSource.INSTANCE));
            List<LockClient> clients =
                    Stream.generate(space::open).limit(HOLDERS).toList();
            try {
                List<CompletableFuture<Void>> holders = clients.stream()
                        .map(client -> CompletableFuture.runAsync(
                                () -> writeAndRenew(client), task -> new Thread(task).start()))
                        .toList();
                holders.forEach(CompletableFuture::join);
                assertThat(clients.get(0).keyValues().entries("busy/")).hasSize(HOLDERS * ROUNDS);
            } finally {
                clients.forEach(LockClient::close);
            }
        }

        private static void writeAndRenew(LockClient client) {
            Lease lease = client.semaphore("busy", HOLDERS).acquireAsync().join();
            for (int i = 0; i < ROUNDS; i++) {
                client.keyValues().ifHolding(lease).put("busy/" + lease.token().value() + "/" + i, Value.text("x"));
                lease.renew();
            }
            lease.release();
        }
    }
}
