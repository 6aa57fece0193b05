package io.claviger.dynamodb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.aws.AwsOptions;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.core.SdkResponse;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.DescribeTableResponse;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.ListTagsOfResourceRequest;
import software.amazon.awssdk.services.dynamodb.model.ReplicaDescription;
import software.amazon.awssdk.services.dynamodb.model.Tag;

/** Opens clients by their address, and checks the messages if that fails. */
class ConnectE2eTest {
    private static final Map<String, String> SETTINGS = Map.of(
            "aws.accessKeyId", "test",
            "aws.secretAccessKey", "test",
            "aws.disableEc2Metadata", "true",
            "aws.sharedCredentialsFile", "/nonexistent",
            "aws.configFile", "/nonexistent");

    private final Map<String, String> before = new HashMap<>();

    @BeforeEach
    void set() {
        SETTINGS.forEach((name, value) -> {
            String old = System.getProperty(name);
            if (old != null) {
                before.put(name, old);
            }
            System.setProperty(name, value);
        });
    }

    @AfterEach
    void restore() {
        SETTINGS.keySet().forEach(System::clearProperty);
        System.clearProperty("aws.endpointUrlDynamoDb");
        System.clearProperty("aws.region");
        before.forEach(System::setProperty);
    }

    private static String uri(String table, String options) {
        return "dynamodb:" + table + "?endpoint=" + EmulatorFixture.running().endpoint() + options;
    }

    @Test
    void clientOpensByItsAddress() {
        String table = EmulatorFixture.running().newTable();
        LockClient one = LockClient.connect(uri(table, "&region=eu-west-1"));
        try (LockClient two = LockClient.connect(uri(table, "&region=eu-west-1"))) {
            Lease lease = one.lock("x").tryAcquire().orElseThrow();
            assertThat(two.lock("x").tryAcquire()).isEmpty();
            assertThat(two.holders("x")).extracting(holder -> holder.token()).containsExactly(lease.token());
            one.close();
            assertThat(two.lock("x").tryAcquire()).isPresent();
        } finally {
            one.close();
        }
    }

    @Test
    void clientOfTheCallersIsUsedAndLeftOpen() {
        EmulatorFixture emulator = EmulatorFixture.running();
        String table = emulator.newTable();
        try (LockClient client =
                DynamoConfig.builder(table).client(emulator.client()).build().connect()) {
            assertThat(client.lock("x").tryAcquire()).isPresent();
        }
        assertThat(emulator.client().listTables().join().tableNames()).contains(table);
    }

    @Test
    void aTableOfLynkIsRefusedInTheLayoutNative() {
        EmulatorFixture emulator = EmulatorFixture.running();
        String table = emulator.newTable();
        String arn = emulator.client()
                .describeTable(request -> request.tableName(table))
                .join()
                .table()
                .tableArn();
        emulator.client()
                .tagResource(request -> request.resourceArn(arn)
                        .tags(Tag.builder().key("claviger").value("lynk").build()))
                .join();
        DynamoConfig.Builder config = DynamoConfig.builder(table).client(emulator.client());
        assertThatThrownBy(config.build()::connect)
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("?layout=lynk");
        AtomicInteger throttled = new AtomicInteger(5);
        ExecutionInterceptor burst = new ExecutionInterceptor() {
            @Override
            public void beforeExecution(Context.BeforeExecution context, ExecutionAttributes attributes) {
                if (context.request() instanceof ListTagsOfResourceRequest && throttled.getAndDecrement() > 0) {
                    throw DynamoDbException.builder()
                            .statusCode(400)
                            .awsErrorDetails(AwsErrorDetails.builder()
                                    .errorCode("ThrottlingException")
                                    .build())
                            .build();
                }
            }
        };
        try (DynamoDbAsyncClient busy = emulator.client(
                DynamoDbAsyncClient.builder().overrideConfiguration(all -> all.addExecutionInterceptor(burst)))) {
            DynamoConfig.Builder inBurst = DynamoConfig.builder(table).client(busy);
            assertThatThrownBy(inBurst.connectTimeout(Duration.ofMinutes(1)).build()::connect)
                    .hasMessageContaining("?layout=lynk");
        }
        config.layout(DynamoLayout.LYNK).build().connect().close();
    }

    @Test
    void aGlobalTableNeedsItsRegionInTheAddress() {
        EmulatorFixture emulator = EmulatorFixture.running();
        DynamoConfig.Builder config = DynamoConfig.builder(emulator.newTable());
        ExecutionInterceptor replicas = new ExecutionInterceptor() {
            @Override
            public SdkResponse modifyResponse(Context.ModifyResponse context, ExecutionAttributes attributes) {
                if (!(context.response() instanceof DescribeTableResponse described)) {
                    return context.response();
                }
                return described.toBuilder()
                        .table(described.table().toBuilder()
                                .replicas(ReplicaDescription.builder()
                                        .regionName("us-east-2")
                                        .build())
                                .build())
                        .build();
            }
        };
        try (DynamoDbAsyncClient global = emulator.client(
                DynamoDbAsyncClient.builder().overrideConfiguration(all -> all.addExecutionInterceptor(replicas)))) {
            assertThatThrownBy(config.client(global).build()::connect)
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContainingAll("global table", "us-east-2", "the same lock", "region=");
            config.region(global.serviceClientConfiguration().region().id())
                    .build()
                    .connect()
                    .close();
        }
    }

    @Test
    void anArnOfAnotherRegionIsRefused() {
        String arn = "arn:aws:dynamodb:us-east-2:123456789012:table/locks";
        String uri = uri(arn, "&region=eu-west-1");
        assertThatThrownBy(() -> LockClient.connect(uri))
                .isInstanceOf(RejectedException.class)
                .hasMessageContainingAll("'us-east-2'", "the option region ('eu-west-1')");
        DynamoConfig withClient = DynamoConfig.builder(arn)
                .client(EmulatorFixture.running().client())
                .build();
        assertThatThrownBy(withClient::connect).hasMessageContainingAll("'us-east-2'", "SDK client ('eu-west-1')");
    }

    @Test
    void tableThatIsNotThereIsNamed() {
        String uri = uri("no-such-table", "&region=eu-west-1");
        assertThatThrownBy(() -> LockClient.connect(uri))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("there is no table 'no-such-table'")
                .hasMessageContaining("claviger table create");
    }

    @Test
    void tableWithAnotherKeyIsRefused() {
        String other = EmulatorFixture.running().newTable("id");
        assertThatThrownBy(() -> LockClient.connect(uri(other, "&region=eu-west-1")))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("has the key id (S), but locks in the layout native need the key lockKey (S)");
        String sorted = EmulatorFixture.running().newTable(DynamoLockTable.KEY, "name");
        assertThatThrownBy(() -> LockClient.connect(uri(sorted, "&region=eu-west-1")))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("lockKey (S), name (sort key, S)");
    }

    @Test
    void tableOfDynalockHasLocksAndRecordsInPartitions() {
        String table = EmulatorFixture.running().newTable(DynalockRecord.ID, DynalockRecord.NAME);
        String more = "&region=eu-west-1&layout=dynalock&partition=";
        try (LockClient one = LockClient.connect(uri(table, more + "One"));
                LockClient two = LockClient.connect(uri(table, more + "Two"));
                Lease lease = one.lock("x").tryAcquire().orElseThrow();
                Lease other = two.lock("x").tryAcquire().orElseThrow()) {
            one.keyValues().ifHolding(lease).put("key", Value.text("1"));
            assertThat(one.keyValues().list("").entries())
                    .extracting(Entry::key)
                    .containsExactly("key", "x");
            assertThat(two.keyValues().list("").entries())
                    .extracting(Entry::key)
                    .containsExactly("x");
            assertThat(other.token().value()).isPositive();
        }
        String unfit = EmulatorFixture.running().newTable();
        assertThatThrownBy(() -> LockClient.connect(uri(unfit, more + "One")))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("but locks in the layout dynalock need the key id (S), name (sort key, S)");
    }

    @Test
    void missingCredentialsAreNamed() {
        System.clearProperty("aws.accessKeyId");
        System.clearProperty("aws.secretAccessKey");
        String uri = uri("locks", "&region=eu-west-1");
        assertThatThrownBy(() -> LockClient.connect(uri))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("no AWS credentials");
    }

    @Test
    void missingRegionIsNamed() {
        String uri = uri("locks", "");
        assertThatThrownBy(() -> LockClient.connect(uri))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("no AWS region")
                .hasMessageContaining("AWS_REGION");
    }

    @Test
    void whatAnswersButIsNoDynamoDb_isNamed() throws Exception {
        byte[] response = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\n{}".getBytes(UTF_8);
        try (ServerSocket other = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            Thread answering = new Thread(() -> answerAll(other, response));
            answering.start();
            assertThatThrownBy(() -> LockClient.connect(
                            "dynamodb:locks?region=eu-west-1&endpoint=http://127.0.0.1:" + other.getLocalPort()))
                    .isInstanceOf(RejectedException.class)
                    .hasMessage(
                            "what answers at the endpoint is no DynamoDB (it does not describe the table 'locks'); see "
                                    + "whether the endpoint is right");
        }
    }

    private static void answerAll(ServerSocket server, byte[] response) {
        try {
            while (true) {
                try (Socket client = server.accept()) {
                    client.getInputStream().read(new byte[65_536]);
                    client.getOutputStream().write(response);
                }
            }
        } catch (IOException over) {
            // The test has its answer. If it has none, it fails with another message than the expected one.
        }
    }

    @Test
    void endpointsOfTheEnvironmentAndRegionsOfTheProfileAreChecked() {
        for (String bad : List.of("localhost:8000", "foo", "://", "ftp://h", "http://h:99999")) {
            System.setProperty("aws.endpointUrlDynamoDb", bad);
            assertThatThrownBy(() -> LockClient.connect("dynamodb:locks?region=eu-west-1"))
                    .as(bad)
                    .isInstanceOf(RejectedException.class)
                    .hasMessageStartingWith(
                            "the endpoint that AWS_ENDPOINT_URL_DYNAMODB, AWS_ENDPOINT_URL or the profile "
                                    + "names is not like https://HOST:PORT: ");
        }
        System.setProperty("aws.region", "eu.west");
        assertThatThrownBy(() -> LockClient.connect("dynamodb:locks"))
                .isInstanceOf(RejectedException.class)
                .hasMessage(
                        "'eu.west' is no region of AWS, which is such as eu-west-1; see AWS_REGION, AWS_DEFAULT_REGION and "
                                + "the profile");
    }

    /** If the SDK created the network threads, closing would wait two seconds for their end. */
    @Test
    void theSdkRunsOnOurThreads_whichEndAfterTheClose() throws InterruptedException {
        String table = EmulatorFixture.running().newTable();
        Set<Thread> earlier = Thread.getAllStackTraces().keySet();
        LockClient client = LockClient.connect(uri(table, "&region=eu-west-1"));
        List<Thread> network = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !earlier.contains(thread) && thread.getName().matches("claviger-aws-\\d.*"))
                .toList();
        client.close();
        assertThat(network).as("a network thread starts with its first use").isNotEmpty();
        for (Thread thread : network) {
            thread.join();
        }
    }

    @Test
    void closingDoesNotWaitForTheNetworkThreads() {
        OwnedSdkClient clients = OwnedSdkClient.open(
                new AwsOptions(
                        Optional.empty(),
                        Optional.of("eu-west-1"),
                        Optional.of(EmulatorFixture.running().endpoint()),
                        false,
                        line -> {}),
                1,
                Duration.ofMinutes(1));
        CompletableFuture<Void> closed = new CompletableFuture<>();
        clients.threads().execute(closed::join);
        try {
            clients.close();
            assertThat(clients.threads().isShuttingDown()).isTrue();
            assertThat(clients.threads().isTerminated()).isFalse();
        } finally {
            closed.complete(null);
        }
    }

    @Test
    void endpointThatNobodyServesIsNamed() {
        assertThatThrownBy(() -> LockClient.connect("dynamodb:locks?region=eu-west-1&endpoint=http://127.0.0.1:1"))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("no response from the table 'locks'");
    }
}
