package io.claviger.dynamodb;

import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.testkit.DynamoEmulator;
import java.net.URI;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClientBuilder;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;

/** The emulated DynamoDB of {@link DynamoEmulator}, with a client and tables for tests. */
final class EmulatorFixture {
    private static final AtomicInteger TABLES = new AtomicInteger();
    private static @Nullable EmulatorFixture running;

    private final URI endpoint;
    private final DynamoDbAsyncClient client;

    private EmulatorFixture(URI endpoint) {
        this.endpoint = endpoint;
        this.client = client(DynamoDbAsyncClient.builder());
    }

    /** Creates another client, with these settings. */
    DynamoDbAsyncClient client(DynamoDbAsyncClientBuilder settings) {
        return settings.endpointOverride(endpoint)
                .region(Region.EU_WEST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("test", "test")))
                .build();
    }

    /** Creates another client, whose requests are added to a bill. */
    DynamoDbAsyncClient billed(ConsumedCapacityMeter bill) {
        return client(DynamoDbAsyncClient.builder().overrideConfiguration(all -> all.addExecutionInterceptor(bill)));
    }

    /** Returns the only emulator, and starts it if it is not running. */
    static synchronized EmulatorFixture running() {
        if (running == null) {
            running = new EmulatorFixture(DynamoEmulator.endpoint());
        }
        return running;
    }

    URI endpoint() {
        return endpoint;
    }

    DynamoDbAsyncClient client() {
        return client;
    }

    /** Creates a table for locks and returns its name. */
    String newTable() {
        return newTable(DynamoLockTable.KEY);
    }

    /** Creates a table with this key and an optional sort key, and returns its name. */
    String newTable(String key, String... sortKey) {
        String name = "test-" + ProcessHandle.current().pid() + "-" + TABLES.incrementAndGet();
        List<String> keys = Stream.concat(Stream.of(key), Stream.of(sortKey)).toList();
        client.createTable(table -> table.tableName(name)
                        .billingMode(BillingMode.PAY_PER_REQUEST)
                        .attributeDefinitions(keys.stream()
                                .map(each -> AttributeDefinition.builder()
                                        .attributeName(each)
                                        .attributeType(ScalarAttributeType.S)
                                        .build())
                                .toList())
                        .keySchema(keys.stream()
                                .map(each -> KeySchemaElement.builder()
                                        .attributeName(each)
                                        .keyType(each.equals(key) ? KeyType.HASH : KeyType.RANGE)
                                        .build())
                                .toList()))
                .join();
        return name;
    }
}
