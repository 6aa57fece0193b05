package io.claviger.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.FencingToken;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.NotHoldingException;
import io.claviger.testkit.DynamoEmulator;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.AttributeValueUpdate;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;
import software.amazon.awssdk.services.dynamodb.model.ExpectedAttributeValue;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;
import software.amazon.awssdk.services.dynamodb.model.UpdateItemRequest;

/** Items in DynamoDB that refuse the writes of a paused holder, on the emulator. */
class DynamoFenceE2eTest {
    private static final String TABLE = "accounts";
    private static final Map<String, AttributeValue> KEY = Map.of("id", AttributeValue.fromS("1"));
    private static final Map<String, ExpectedAttributeValue> NO_OWNER =
            Map.of("owner", ExpectedAttributeValue.builder().exists(false).build());

    private final DynamoDbClient plain = open(List.of());
    private final DynamoDbClient fenced = open(List.of(new DynamoFence()));

    private static DynamoDbClient open(List<ExecutionInterceptor> interceptors) {
        return DynamoDbClient.builder()
                .endpointOverride(DynamoEmulator.endpoint())
                .region(Region.EU_WEST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("x", "x")))
                .httpClient(UrlConnectionHttpClient.create())
                .overrideConfiguration(config -> config.executionInterceptors(interceptors))
                .build();
    }

    @BeforeEach
    void createTable() {
        plain.createTable(table -> table.tableName(TABLE)
                .billingMode(BillingMode.PAY_PER_REQUEST)
                .attributeDefinitions(AttributeDefinition.builder()
                        .attributeName("id")
                        .attributeType(ScalarAttributeType.S)
                        .build())
                .keySchema(KeySchemaElement.builder()
                        .attributeName("id")
                        .keyType(KeyType.HASH)
                        .build()));
        on(plain).write(PausedHolder.START);
    }

    @AfterEach
    void close() {
        plain.deleteTable(table -> table.tableName(TABLE));
        plain.close();
        fenced.close();
    }

    private interface Account extends PausedHolder.Account {
        @Override
        int read();

        @Override
        void write(int balance);
    }

    private static Account on(DynamoDbClient client) {
        return new Account() {
            @Override
            public int read() {
                Map<String, AttributeValue> item =
                        client.getItem(get -> get.tableName(TABLE).key(KEY)).item();
                return Integer.parseInt(
                        Objects.requireNonNull(item.get("balance")).n());
            }

            @Override
            public void write(int balance) {
                client.updateItem(update -> update.tableName(TABLE)
                        .key(KEY)
                        .updateExpression("SET balance = :balance")
                        .expressionAttributeValues(Map.of(":balance", number(balance))));
            }
        };
    }

    private static AttributeValue number(int number) {
        return AttributeValue.fromN(Integer.toString(number));
    }

    @Test
    void aPausedHolderIsRefused() {
        assertThatThrownBy(() -> PausedHolder.wakesUp(on(fenced)))
                .isInstanceOf(ConditionalCheckFailedException.class)
                .hasMessageMatching("refused: lock 'account/1', token \\d+ is outdated, because a later holder with"
                        + " token \\d+ has worked since\\. Roll back, and acquire the lock again to repeat the work.*")
                .hasCauseInstanceOf(NotHoldingException.class);
        assertThat(on(plain).read()).isEqualTo(PausedHolder.AFTER_THE_SECOND);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aHolderThatHasLostItsLockCannotWriteAnItemWhoseTokenIsGone(boolean deleted) throws Exception {
        Map<String, AttributeValue> replaced = Map.of("id", AttributeValue.fromS("1"), "balance", number(5));
        try (LockClient client = LockClient.connect("local:");
                Lease paused = client.lock("a", LockOptions.manualLease(Duration.ofMillis(10)))
                        .acquireAsync()
                        .join()) {
            client.runLocked("a", lease -> on(fenced).write(150));
            if (deleted) {
                client.runLocked(
                        "a",
                        lease -> fenced.deleteItem(
                                delete -> delete.tableName(TABLE).key(KEY)));
            } else {
                client.runLocked(
                        "b", lease -> fenced.putItem(put -> put.tableName(TABLE).item(replaced)));
            }
            assertThatThrownBy(
                            () -> CurrentLeases.run(paused, lease -> on(fenced).write(107)))
                    .hasMessageContaining("may have deleted or replaced the item")
                    .hasCauseInstanceOf(NotHoldingException.class);
            assertThat(plain.getItem(get -> get.tableName(TABLE).key(KEY))
                            .item()
                            .get("balance"))
                    .isEqualTo(deleted ? null : number(5));

            client.runLocked("a", lease -> on(fenced).write(7));
            assertThat(on(plain).read()).isEqualTo(7);
        }
    }

    @Test
    void withoutTheGuardAnUpdateIsLost() throws Exception {
        PausedHolder.wakesUp(on(plain));
        assertThat(on(plain).read()).isEqualTo(PausedHolder.SECOND_IS_LOST);
    }

    @Test
    void everyWriteIsGuarded_andTheCallersConditionStaysItsOwn() throws Exception {
        try (LockClient client = LockClient.connect("local:")) {
            client.runLocked("a", lease -> {
                // The lease is current twice, which must not name the attribute twice.
                CurrentLeases.run(lease, same -> on(fenced).write(PausedHolder.START));
                fenced.putItem(put -> put.tableName(TABLE)
                        .item(Map.of("id", AttributeValue.fromS("1"), "balance", number(5)))
                        .conditionExpression("balance = :old OR balance = :older")
                        .expressionAttributeValues(Map.of(":old", number(1), ":older", number(PausedHolder.START))));
                assertThatThrownBy(() -> fenced.deleteItem(delete -> delete.tableName(TABLE)
                                .key(KEY)
                                .conditionExpression("balance > :limit")
                                .expressionAttributeValues(Map.of(":limit", number(9)))))
                        .isInstanceOf(ConditionalCheckFailedException.class)
                        .hasNoCause();
            });
            // A later holder has written.
            plain.updateItem(update -> update.tableName(TABLE)
                    .key(KEY)
                    .updateExpression("SET #fence = :token")
                    .expressionAttributeNames(Map.of("#fence", "fence:a"))
                    .expressionAttributeValues(Map.of(":token", AttributeValue.fromN("9007199254740990"))));
            client.runLocked("a", lease -> {
                assertThatThrownBy(() -> fenced.deleteItem(
                                delete -> delete.tableName(TABLE).key(KEY)))
                        .hasCauseInstanceOf(NotHoldingException.class);
                assertThatThrownBy(
                                () -> fenced.putItem(put -> put.tableName(TABLE).item(KEY)))
                        .hasCauseInstanceOf(NotHoldingException.class);
            });
            client.runLocked(
                    "b",
                    lease -> fenced.deleteItem(delete -> delete.tableName(TABLE).key(KEY)));
        }
    }

    @Test
    void aWriteThatCannotBeGuardedIsRefused() throws Exception {
        try (LockClient client = LockClient.connect("local:")) {
            client.runLocked(
                    "a",
                    lease -> assertThatThrownBy(() -> fenced.executeStatement(
                                    sql -> sql.statement("DELETE FROM accounts WHERE id = '1'")))
                            .isInstanceOf(UnsupportedOperationException.class)
                            .hasMessageMatching(
                                    "refused: ExecuteStatement cannot be guarded under lock 'a', token \\d+\\."
                                            + " Use PutItem, UpdateItem or DeleteItem, or a client without this interceptor"));
        }
    }

    private static Arguments update(String name, Consumer<UpdateItemRequest.Builder> write) {
        return Arguments.of(Named.of(name, write));
    }

    private static Arguments expression(String update, @Nullable String condition) {
        String both = update + " " + condition;
        Map<String, String> names = new HashMap<>();
        Map<String, AttributeValue> values = new HashMap<>();
        Pattern.compile("#\\w+").matcher(both).results().forEach(name -> names.put(name.group(), "balance"));
        Pattern.compile(":\\w+").matcher(both).results().forEach(name -> values.put(name.group(), number(5)));
        return update(
                both,
                write -> write.updateExpression(update)
                        .conditionExpression(condition)
                        .expressionAttributeNames(names.isEmpty() ? null : names)
                        .expressionAttributeValues(values));
    }

    static Stream<Arguments> validUpdates() {
        return Stream.of(
                expression("SET#b = :v", null),
                expression("REMOVE tags[0]set\t#b=:v", null),
                expression("SET #fence0 = :fence0", "#fence_0 > :fence_0"),
                expression("SET #set = :set", null),
                expression("SET balance = :v", "(attribute_not_exists(balance) OR balance > :v)"),
                expression("SET balance = :v", " ((balance > :v) OR (balance < :v))\n"),
                expression("SET balance = :v", "(balance > :v) OR (balance < :v)"),
                expression("SET balance = :v", "NOT (balance = :v)"));
    }

    @ParameterizedTest
    @MethodSource("validUpdates")
    void aValidUpdateWorksForTheHolder_andNotForAnEarlierOne(Consumer<UpdateItemRequest.Builder> write)
            throws Exception {
        plain.updateItem(write.andThen(DynamoFenceE2eTest::ofTheAccount));
        on(plain).write(PausedHolder.START);
        try (LockClient client = LockClient.connect("local:")) {
            Lease old = client.lock("a").acquire();
            old.close();
            client.runLocked("a", lease -> fenced.updateItem(write.andThen(DynamoFenceE2eTest::ofTheAccount)));
            assertThat(on(plain).read()).isEqualTo(5);
            on(plain).write(PausedHolder.START);
            assertThatThrownBy(() -> CurrentLeases.run(
                            old, lease -> fenced.updateItem(write.andThen(DynamoFenceE2eTest::ofTheAccount))))
                    .hasCauseInstanceOf(NotHoldingException.class);
        }
    }

    static Stream<Arguments> updatesThatCannotBeGuarded() {
        AttributeValueUpdate five =
                AttributeValueUpdate.builder().value(number(5)).build();
        return Stream.of(
                update("AttributeUpdates", write -> write.attributeUpdates(Map.of("balance", five))),
                update("Expected", write -> write.expected(NO_OWNER)),
                update("a long update", write -> write.updateExpression("REMOVE a" + " ".repeat(4_080) + ",b")),
                update(
                        "a long condition",
                        write -> write.conditionExpression("attribute_exists(" + " ".repeat(4_070) + "id)")),
                update(
                        "the fence's attribute",
                        write ->
                                write.updateExpression("REMOVE #f").expressionAttributeNames(Map.of("#f", "fence:a"))));
    }

    @ParameterizedTest
    @MethodSource("updatesThatCannotBeGuarded")
    void aValidUpdateThatCannotBeGuardedIsRefusedWithTheReason(Consumer<UpdateItemRequest.Builder> write) {
        fenced.updateItem(write.andThen(DynamoFenceE2eTest::ofTheAccount));
        assertRefused(() -> fenced.updateItem(write.andThen(DynamoFenceE2eTest::ofTheAccount)));
    }

    @Test
    void aValidPutOrDeleteThatCannotBeGuardedIsRefusedWithTheReason() {
        Map<String, AttributeValue> full =
                Map.of("id", AttributeValue.fromS("1"), "x", AttributeValue.fromS("x".repeat(400 * 1_024 - 8)));
        plain.putItem(put -> put.tableName(TABLE).item(full));
        assertRefused(() -> fenced.putItem(put -> put.tableName(TABLE).item(full)));
        assertRefused(() -> fenced.putItem(put -> put.tableName(TABLE).item(KEY).expected(NO_OWNER)));
        assertRefused(() ->
                fenced.deleteItem(delete -> delete.tableName(TABLE).key(KEY).expected(NO_OWNER)));
        plain.putItem(put -> put.tableName(TABLE)
                .item(Map.of("id", AttributeValue.fromS("1"), "fence:a", AttributeValue.fromS("wood"))));
        assertRefused(() -> fenced.deleteItem(delete -> delete.tableName(TABLE).key(KEY)));
    }

    @Test
    void anEarlierTokenIsRefusedBesideAnyOtherOne() throws Exception {
        try (LockClient client = LockClient.connect("local:")) {
            Lease old = client.lock("a").acquire();
            old.close();
            Lease next = client.lock("a").acquire();
            CurrentLeases.run(
                    next, lease -> fenced.putItem(put -> put.tableName(TABLE).item(KEY)));
            for (Lease other : List.of(next, client.lock("b").acquire())) {
                for (List<Lease> order : List.of(List.of(old, other), List.of(other, old))) {
                    assertThatThrownBy(() -> CurrentLeases.run(
                                    order.get(0),
                                    outer -> CurrentLeases.run(
                                            order.get(1), inner -> on(fenced).write(1))))
                            .hasCauseInstanceOf(NotHoldingException.class);
                }
            }
        }
    }

    @Test
    void aClientWithTheInterceptorTwiceWorks() throws Exception {
        try (LockClient client = LockClient.connect("local:");
                DynamoDbClient twice = open(List.of(new DynamoFence(), new DynamoFence()))) {
            client.runLocked("a", lease -> on(twice).write(5));
        }
        assertThat(on(plain).read()).isEqualTo(5);
    }

    private static void ofTheAccount(UpdateItemRequest.Builder update) {
        update.tableName(TABLE).key(KEY);
    }

    private static void assertRefused(Runnable write) {
        try (LockClient client = LockClient.connect("local:")) {
            assertThatThrownBy(() -> client.runLocked("a", lease -> write.run()))
                    .hasMessageStartingWith("refused: ")
                    .hasMessageContaining("lock 'a', token ");
        }
    }

    @Test
    void theTokenJoinsTheAssignmentsOfAnUpdate() {
        List<Fence> one = List.of(new Fence("a", new FencingToken(1)));
        List<Fence> two = List.of(one.get(0), new Fence("b", new FencingToken(2)));
        assertThat(DynamoFence.assignment(null, one, "fence")).isEqualTo("SET #fence0 = :fence0");
        assertThat(DynamoFence.assignment("REMOVE #set ", one, "fence"))
                .isEqualTo("REMOVE #set  SET #fence0 = :fence0");
        assertThat(DynamoFence.assignment("REMOVE offset  set\nb = :set", two, "fence"))
                .isEqualTo("REMOVE offset  SET #fence0 = :fence0, #fence1 = :fence1, b = :set");
    }
}
