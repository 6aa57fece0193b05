import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.dynamodb.DynamoConfig;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.DynamoTables;
import io.claviger.dynamodb.TableOptions;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.UpdateItemRequest;

/** Uses each layout with the SDK on the class path, and a client of its own. See ../aws_sdk.py. */
public final class OnAwsSdk {
    private OnAwsSdk() {}

    public static void main(String[] none) throws InterruptedException {
        for (DynamoLayout layout : DynamoLayout.values()) {
            String table = UUID.randomUUID().toString();
            try (DynamoTables tables = DynamoTables.builder().open()) {
                tables.create(table, TableOptions.of(layout));
            }
            DynamoConfig.Builder config =
                    DynamoConfig.builder(table).layout(layout).connectTimeout(Duration.ofMinutes(1));
            try (LockClient one = config.build().connect();
                    LockClient two = config.build().connect()) {
                Lease lease = one.lock("x").acquire();
                check(two.lock("x").tryAcquire().isEmpty(), "a taken lock is reported as taken");
                lease.renew();
                lease.release();
                two.lock("x").acquire().release();
                if (layout == DynamoLayout.DYNALOCK) {
                    writeRecords(config, one.keyValues());
                }
            }
        }
        try (DynamoDbClient own = DynamoDbClient.create()) {
            own.listTables();
        }
    }

    /** A refusal is certain after one attempt. After a lost response and the writes of others, it is not. */
    private static void writeRecords(DynamoConfig.Builder config, KeyValueStore records) {
        long version = records.put("k", Value.text("first")).version();
        check(records.atomicPut("k", Value.text("second"), KeyValueStore.ABSENT).isEmpty(), "an existing record is reported as such");
        AtomicBoolean isFirst = new AtomicBoolean(true);
        ExecutionInterceptor losing = new ExecutionInterceptor() {
            @Override
            public SdkHttpResponse modifyHttpResponse(Context.ModifyHttpResponse call, ExecutionAttributes unused) {
                if (!(call.request() instanceof UpdateItemRequest && isFirst.getAndSet(false))) {
                    return call.httpResponse();
                }
                records.put("k", Value.text("later"));
                return call.httpResponse().toBuilder().statusCode(500).build();
            }
        };
        try (DynamoDbAsyncClient sdk = DynamoDbAsyncClient.builder()
                        .overrideConfiguration(all -> all.addExecutionInterceptor(losing))
                        .build();
                LockClient client = config.client(sdk).build().connect()) {
            client.keyValues().atomicPut("k", Value.text("lost"), version);
            check(false, "a write whose response was lost has perhaps happened");
        } catch (IndeterminateException expected) {
            check(!isFirst.get(), "the response was lost");
        }
    }

    private static void check(boolean holds, String promise) {
        if (!holds) {
            throw new AssertionError("not true: " + promise);
        }
    }
}
