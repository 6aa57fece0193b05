package io.claviger.dynamodb;

import io.claviger.LockClient;
import io.claviger.dynamodb.items.DynalockRecord;
import io.netty.channel.EventLoopGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import software.amazon.awssdk.core.client.config.ClientOverrideConfiguration;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** A table of the emulator. Its clients use the real SDK, and some of them get simulated faults. */
public final class FaultyEmulatorTable implements AutoCloseable {
    static final String UPDATE = "UpdateItem";

    /** The SDK logs a stack trace for most requests that it gives up. The field keeps the logger, and so its level. */
    private static final Logger NETTY = Logger.getLogger("io.netty");

    static {
        NETTY.setLevel(Level.OFF);
    }

    /** Shared by all tests. */
    private static final EventLoopGroup THREADS = SdkEventLoopFactory.create();

    final DynamoLayout layout;
    final FaultyHttpClient faults;
    final String table;
    private final Duration lease;
    private final boolean patient;
    private final DynamoDbAsyncClient faulty;
    private final List<LockClient> clients = new ArrayList<>();

    FaultyEmulatorTable(DynamoLayout layout, Duration lease) {
        this(layout, lease, false);
    }

    /** @param patient whether requests have long time limits, which a pause of the machine does not exceed */
    FaultyEmulatorTable(DynamoLayout layout, Duration lease, boolean patient) {
        this.patient = patient;
        EmulatorFixture emulator = EmulatorFixture.running();
        this.layout = layout;
        this.lease = lease;
        this.table = layout == DynamoLayout.DYNALOCK
                ? emulator.newTable(DynalockRecord.ID, DynalockRecord.NAME)
                : emulator.newTable();
        this.faults = new FaultyHttpClient(OwnedSdkClient.connections(THREADS).build());
        this.faulty = emulator.client(OwnedSdkClient.builder(DynamoTableConnector.MAX_ATTEMPTS, THREADS)
                .httpClientBuilder(defaults -> faults));
    }

    /** Opens a client whose requests get the faults. Its SDK client has the settings that Claviger uses by default. */
    LockClient rough(String label) {
        return open(
                DynamoConfig.builder(table).client(limited(faulty)).label(label).lease(lease));
    }

    /** Creates an SDK client as a caller would, whose requests get the faults. The caller closes it. */
    DynamoDbAsyncClient callersClient(Consumer<ClientOverrideConfiguration.Builder> settings) {
        return EmulatorFixture.running()
                .client(DynamoDbAsyncClient.builder().httpClient(faults).overrideConfiguration(settings));
    }

    /** Opens a client without faults. It has the default lease, which is long, so it does not lose a lock. */
    LockClient smooth() {
        return open(DynamoConfig.builder(table)
                .client(limited(EmulatorFixture.running().client()))
                .label("smooth"));
    }

    private DynamoDbAsyncClient limited(DynamoDbAsyncClient client) {
        return patient ? TimeoutOverridingClient.of(client, Duration.ofSeconds(30)) : client;
    }

    LockClient open(DynamoConfig.Builder builder) {
        LockClient client = builder.layout(layout).build().connect();
        synchronized (clients) {
            clients.add(client);
        }
        return client;
    }

    /** Returns the operation that acquires a lock. */
    String acquires() {
        return layout == DynamoLayout.LYNK ? "PutItem" : UPDATE;
    }

    String releases() {
        return layout == DynamoLayout.LYNK ? "DeleteItem" : UPDATE;
    }

    /** Makes the next write that draws a token meet the fault, but not the write before it that acquires the lock. */
    void foretellDraw(DynamoFault fault) {
        if (layout == DynamoLayout.DYNALOCK) {
            faults.next(UPDATE, DynamoFault.NONE);
        }
        faults.next(UPDATE, fault);
    }

    /** Makes every write from now on meet the fault. */
    void breakAllWrites(DynamoFault fault) {
        faults.always(operation -> DynamoFault.WRITES.contains(operation) ? fault : DynamoFault.NONE);
    }

    @Override
    public void close() {
        faults.heal();
        synchronized (clients) {
            clients.forEach(LockClient::close);
        }
        faulty.close();
    }
}
