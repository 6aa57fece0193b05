package io.claviger.lab.bench.dynamodb;

import io.claviger.dynamodb.DynamoConfig;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.DynamoTables;
import io.claviger.dynamodb.TableOptions;
import io.claviger.lab.NameValueArguments;
import java.net.URI;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/**
 * A table on an emulated DynamoDB, and the lock client that uses it.
 *
 * @param endpoint the address of the emulator, which accepts any credentials
 */
record TableUnderTest(URI endpoint, String table, DynamoLockAdapter.LockClientKind kind) {
    private static final Region REGION = Region.EU_WEST_1;

    /** Reads {@code at=URI}, {@code table=NAME} and {@code as=KIND}. */
    static TableUnderTest read(NameValueArguments given) {
        return new TableUnderTest(
                URI.create(given.text("at")),
                given.text("table"),
                DynamoLockAdapter.LockClientKind.of(given.text("as")));
    }

    /** Returns the arguments that {@link #read} reads. */
    String[] args() {
        return new String[] {"at=" + endpoint, "table=" + table, "as=" + kind.word};
    }

    /** Creates the table if it does not exist. */
    void create() {
        if (kind == DynamoLockAdapter.LockClientKind.AWSLABS) {
            AwslabsLockAdapter.create(this);
            return;
        }
        try (DynamoTables tables = DynamoTables.builder()
                .region(REGION.id())
                .client(client(new DynamoCapacityMeter()))
                .open()) {
            tables.create(table, TableOptions.of(layout()));
        }
    }

    /** Opens a new lock client, as a separate process would. */
    DynamoLockAdapter open() {
        return kind == DynamoLockAdapter.LockClientKind.AWSLABS
                ? new AwslabsLockAdapter(this)
                : new ClavigerDynamoLockAdapter(this);
    }

    DynamoConfig config(DynamoCapacityMeter meter) {
        DynamoConfig.Builder config =
                DynamoConfig.builder(table).layout(layout()).client(client(meter));
        boolean tokenless = kind == DynamoLockAdapter.LockClientKind.LYNK_TOKEN_OFF
                || kind == DynamoLockAdapter.LockClientKind.DYNALOCK_TOKEN_OFF;
        return (tokenless ? config.withoutTokens() : config).build();
    }

    private DynamoLayout layout() {
        return switch (kind) {
            case NATIVE -> DynamoLayout.NATIVE;
            case LYNK, LYNK_TOKEN_OFF -> DynamoLayout.LYNK;
            case DYNALOCK, DYNALOCK_TOKEN_OFF -> DynamoLayout.DYNALOCK;
            case AWSLABS -> throw new IllegalStateException("not a layout of ours");
        };
    }

    DynamoDbAsyncClient client(DynamoCapacityMeter meter) {
        return DynamoDbAsyncClient.builder()
                .endpointOverride(endpoint)
                .region(REGION)
                .credentialsProvider(credentials())
                .overrideConfiguration(settings -> settings.addExecutionInterceptor(meter))
                .build();
    }

    static Region region() {
        return REGION;
    }

    static StaticCredentialsProvider credentials() {
        return StaticCredentialsProvider.create(AwsBasicCredentials.create("lab", "lab"));
    }
}
