package io.claviger.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.gson.JsonParser;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.RejectedException;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.fixtures.Program;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;

/** A refusal for a wrong layout names the way out, and that way works. */
class WrongLayoutTest {
    private final EmulatorFixture emulator = EmulatorFixture.running();
    private final String table = emulator.newTable();

    @ParameterizedTest
    @ValueSource(strings = {"my lock", "-it's \"$(echo x)\" `echo y` \\ ü😀  \n"})
    void theCommandDeletesANativeItem_onlyWhileItIsReleased(String name) {
        try (LockClient forgetful = connect(table, DynamoLayout.NATIVE);
                LockClient lynk = connect(table, DynamoLayout.LYNK)) {
            forgetful.lock(name).tryAcquire().orElseThrow().release();
            String refusal = refusal(lynk, name);
            assertThat(refusal).contains("is a lock of the layout native", "dynamodb:" + table + "?layout=native");
            List<String> command = commandIn(refusal);

            Lease meanwhile = forgetful.lock(name).tryAcquire().orElseThrow();
            assertThat(deletes(command)).isFalse();
            meanwhile.release();
            Lease permit = forgetful.semaphore(name, 2).tryAcquire().orElseThrow();
            assertThat(deletes(command)).isFalse();
            permit.release();

            assertThat(deletes(command)).isTrue();
            Lease ofLynk = lynk.lock(name).tryAcquire().orElseThrow();
            assertThat(deletes(command)).isFalse();
            ofLynk.release();

            LockOptions minimum = LockOptions.DEFAULT.withAtLeast(Duration.ofHours(1));
            forgetful.lock(name, minimum).tryAcquire().orElseThrow().release();
            assertThat(deletes(command)).isFalse();
        }
    }

    @Test
    void aLockOfLynk_namesItsAddress() {
        try (LockClient forgetful = connect(table, DynamoLayout.NATIVE);
                LockClient lynk = connect(table, DynamoLayout.LYNK)) {
            assertThat(lynk.lock("x").tryAcquire()).isPresent();
            assertThat(refusal(forgetful, "x"))
                    .contains("is a lock of the layout lynk")
                    .endsWith("dynamodb:" + table + "?layout=lynk");
        }
    }

    @Test
    void anotherKey_namesTheAddressesThatFit() {
        String ofDynalock = emulator.newTable(DynalockRecord.ID, DynalockRecord.NAME);
        assertThatThrownBy(() -> connect(ofDynalock, DynamoLayout.NATIVE))
                .hasMessageEndingWith(": dynamodb:" + ofDynalock + "?layout=dynalock");
        assertThatThrownBy(() -> connect(table, DynamoLayout.DYNALOCK))
                .hasMessageEndingWith(": dynamodb:" + table + "?layout=native or dynamodb:" + table + "?layout=lynk");
    }

    private LockClient connect(String name, DynamoLayout layout) {
        return DynamoConfig.builder(name)
                .layout(layout)
                .client(emulator.client())
                .build()
                .connect();
    }

    private static String refusal(LockClient client, String name) {
        return String.valueOf(catchThrowableOfType(
                        RejectedException.class, () -> client.lock(name).tryAcquire())
                .getMessage());
    }

    /** Returns the arguments that a shell would pass to the AWS CLI. */
    private static List<String> commandIn(String message) {
        String command = message.substring(message.indexOf("aws dynamodb delete-item "));
        return List.of(Program.of("sh", "-c", "aws() { printf '%s\\n' \"$@\"; }; " + command)
                .run()
                .out()
                .split("\n", -1));
    }

    /** Sends the request of a command, and returns whether its condition was met. */
    private boolean deletes(List<String> command) {
        Function<String, String> option = name -> command.get(command.indexOf(name) + 1);
        try {
            emulator.client()
                    .deleteItem(request -> request.tableName(option.apply("--table-name"))
                            .key(attributes(option.apply("--key")))
                            .conditionExpression(option.apply("--condition-expression"))
                            .expressionAttributeValues(attributes(option.apply("--expression-attribute-values"))))
                    .join();
            return true;
        } catch (CompletionException refused) {
            assertThat(refused).hasCauseInstanceOf(ConditionalCheckFailedException.class);
            return false;
        }
    }

    private static Map<String, AttributeValue> attributes(String json) {
        Map<String, AttributeValue> attributes = new HashMap<>();
        JsonParser.parseString(json)
                .getAsJsonObject()
                .asMap()
                .forEach((name, typed) -> attributes.put(
                        name,
                        typed.getAsJsonObject().has("S")
                                ? AttributeValue.fromS(
                                        typed.getAsJsonObject().get("S").getAsString())
                                : AttributeValue.fromN(
                                        typed.getAsJsonObject().get("N").getAsString())));
        return attributes;
    }
}
