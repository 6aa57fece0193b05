package io.claviger.dynamodb.locks;

import io.claviger.Capability;
import io.claviger.LockClient;
import io.claviger.dynamodb.DynamoConfig;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.InMemoryItemStore;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.items.LynkItemLayout;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.dynamodb.records.InMemoryKeyValueTable;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.test.VirtualTime;
import io.claviger.testkit.ContractBackend;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A table in memory, with clients in virtual time. The table answers before the call returns. */
public final class InMemoryContractBackend implements ContractBackend {
    private static final int SLICES = 40;

    public final VirtualTime time = new VirtualTime();
    public final InMemoryItemStore items;
    public final List<String> warnings = new CopyOnWriteArrayList<>();
    final LockItemLayout layout;
    private final Function<TimeSource, LockItemLayout> layouts;
    private final RandomSource random = new SeededRandom(1);
    private final List<SameThreadEventLoop> loops = new CopyOnWriteArrayList<>();
    private final List<DynamoBackend> clients = new CopyOnWriteArrayList<>();
    private @Nullable RenewalFaultInjector troubles;
    private double requestsPerSecond = DynamoConfig.DEFAULT_REQUESTS_PER_SECOND;

    public InMemoryContractBackend(DynamoLayout layout) {
        this(
                switch (layout) {
                    case NATIVE -> NativeItemLayout::new;
                    case LYNK -> time -> new LynkItemLayout(time, true);
                    case DYNALOCK -> time -> new DynalockItemLayout(time, true);
                });
    }

    public InMemoryContractBackend(Function<TimeSource, LockItemLayout> layout) {
        // The clock starts at 1 January 2026, since the first token depends on the clock.
        time.suspend(Duration.ofDays(20_454));
        this.layouts = layout;
        this.layout = layout.apply(time);
        this.items = this.layout instanceof DynalockItemLayout
                ? new InMemoryItemStore(DynalockRecord.ID)
                : new InMemoryItemStore();
        items.datedBy(time);
    }

    InMemoryContractBackend requestsPerSecond(double most) {
        requestsPerSecond = most;
        return this;
    }

    /** Lets renewals meet failures while time passes, and lets the time to live delete items. */
    InMemoryContractBackend with(RenewalFaultInjector renewals) {
        troubles = renewals;
        return this;
    }

    @Override
    public LockClient open() {
        DynamoLockTable table = new ScriptedTable(items);
        return LockClient.over(backend("client", troubles == null ? table : troubles.before(table, time)));
    }

    public DynamoBackend backend(String label) {
        return backend(label, new ScriptedTable(items));
    }

    public DynamoBackend backend(String label, DynamoLockTable table) {
        return backend(label, table, time);
    }

    /** Creates a client on a machine with its own clock. */
    public DynamoBackend backend(String label, DynamoLockTable table, TimeSource clock) {
        SameThreadEventLoop loop = new SameThreadEventLoop();
        loops.add(loop);
        DynamoSettings settings = new DynamoSettings(
                label,
                DynamoConfig.DEFAULT_LEASE.toNanos(),
                requestsPerSecond,
                Runnable::run,
                DynamoConfig.DEFAULT_PREFIX_WATCH_INTERVAL,
                warnings::add);
        DynamoBackend backend = new DynamoBackend(
                settings,
                table,
                troubles == null ? layouts.apply(clock) : troubles.marking(layouts.apply(clock)),
                clock,
                loop,
                random,
                TableFeatures.records(layout, new InMemoryKeyValueTable(items, table)));
        clients.add(backend);
        // A real client also gets DynamoDB's time when it describes the table.
        backend.serviceClock().addSample(items.dateMillis(), SendTime.now(clock));
        return backend;
    }

    @Override
    public int maxKeyBytes() {
        return TableFeatures.maxKeyBytes(layout);
    }

    @Override
    public boolean hasPools() {
        return layout instanceof NativeItemLayout;
    }

    @Override
    public void revoke(String name) {
        TableFeatures.revoke(clients, name);
    }

    @Override
    public Set<Capability> capabilities() {
        return layout.capabilities();
    }

    @Override
    public void advance(Duration by) {
        settle();
        if (troubles != null) {
            troubles.timePassesUntil(time.nanoTime() + by.toNanos());
        }
        for (int i = 0; i < SLICES; i++) {
            time.advance(by.dividedBy(SLICES));
            settle();
        }
        if (troubles != null) {
            items.deleteExpired(time.wallMillis());
        }
    }

    @Override
    public void settle() {
        while (!loops.stream().allMatch(SameThreadEventLoop::isQuiet)) {
            Thread.onSpinWait();
        }
    }

    @Override
    public void close() {
        loops.forEach(SameThreadEventLoop::check);
        if (!items.violations().isEmpty()) {
            throw new AssertionError(items.violations());
        }
    }
}
