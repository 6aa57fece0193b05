package io.claviger.lab.bench.client;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.CpuUsage;
import io.claviger.lab.LiveHeapMeter;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Measures many locks that are held in one session: their memory at the server and at the client, the rate at which they are acquired, and
 * the messages that renew them. With {@code relay=1}, a relay counts the client's bytes, which slows down the acquires.
 */
public final class ManyLocks {
    private static final String USAGE = "ManyLocks at=URI [locks=100000] [lease=0 (ms, 0 = none)] [in-flight=1000]"
            + " [watch=0 (ms)] [relay=0|1] [server-pid=N] [out=FILE]";
    private static final long TIMEOUT_SECONDS = 60;
    private static final int WARM_UP_SHARE = 5;
    private static final int PROBES = 100;

    private final int locks;
    private final LockOptions options;
    private final Semaphore inFlight;
    private final int window;

    private ManyLocks(int locks, long leaseMillis, int window) {
        this.locks = locks;
        this.options = leaseMillis == 0 ? LockOptions.DEFAULT : LockOptions.lease(Duration.ofMillis(leaseMillis));
        this.inFlight = new Semaphore(window);
        this.window = window;
    }

    /** Runs the load. The exit status is 1 if a lock was lost, and 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("ManyLocks", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            String at = given.text("at");
            int locks = (int) given.number("locks", 100_000, 1, 10_000_000);
            long lease = given.number("lease", 0, 0, 3_600_000);
            int window = (int) given.number("in-flight", 1_000, 1, 1_000_000);
            long watch = given.number("watch", 0, 0, 600_000);
            boolean relayed = given.number("relay", 0, 0, 1) == 1;
            long serverPid = given.number("server-pid", 0, 0, Integer.MAX_VALUE);
            String out = given.text("out", "");
            given.finish();
            ManyLocks many = new ManyLocks(locks, lease, window);
            return () -> many.measure(at, relayed, watch, serverPid, out);
        });
    }

    private boolean measure(String at, boolean relayed, long watchMillis, long serverPid, String out)
            throws IOException, InterruptedException, ExecutionException, TimeoutException {
        try (CountingRelay relay = relayed ? CountingRelay.to(at) : null;
                LockClient client = LockClient.connect(relay == null ? at : relay.uri());
                LockClient other = LockClient.connect(at)) {
            for (Lease lease : take(client, "warm-", Math.max(1, locks / WARM_UP_SHARE))) {
                lease.release();
            }
            long serverBefore = LiveHeapMeter.of(serverPid);
            long heapBefore = LiveHeapMeter.own();
            long from = System.nanoTime();
            List<Lease> held = take(client, "many-", locks);
            long nanos = System.nanoTime() - from;
            BenchmarkResult line = new BenchmarkResult()
                    .put("locks", locks)
                    .put("lease_ms", options.lease().map(Duration::toMillis).orElse(0L))
                    .put("relayed", relayed ? "yes" : "no")
                    .put("locks_per_s", locks * 1e9 / nanos)
                    .put("client_bytes_per_lock", (LiveHeapMeter.own() - heapBefore) / (double) locks)
                    .put("server_bytes_per_lock", (LiveHeapMeter.of(serverPid) - serverBefore) / (double) locks);
            watch(line, relay, watchMillis, serverPid);
            long lost = held.stream().filter(lease -> !lease.isValid()).count() + granted(other);
            line.put("lost", lost).print(out);
            return lost == 0;
        }
    }

    private List<Lease> take(LockClient client, String prefix, int count)
            throws InterruptedException, ExecutionException, TimeoutException {
        List<CompletableFuture<Lease>> requests = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            if (!inFlight.tryAcquire(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new TimeoutException(window + " requests are not answered");
            }
            CompletableFuture<Lease> request =
                    client.lock(prefix + i, options).acquireAsync().whenComplete((lease, failed) -> inFlight.release());
            requests.add(request);
        }
        List<Lease> held = new ArrayList<>(count);
        for (CompletableFuture<Lease> request : requests) {
            held.add(request.get(TIMEOUT_SECONDS, TimeUnit.SECONDS));
        }
        return held;
    }

    /** Holds the locks for a while, and reports the messages and the CPU time that this takes. */
    private static void watch(BenchmarkResult line, @Nullable CountingRelay relay, long millis, long serverPid)
            throws IOException, InterruptedException {
        if (millis == 0) {
            return;
        }
        CpuUsage before = CpuUsage.now(serverPid);
        long messages = relay == null ? 0 : relay.messages();
        long bytes = relay == null ? 0 : relay.bytes();
        TimeUnit.MILLISECONDS.sleep(millis);
        double seconds = millis / 1e3;
        if (relay != null) {
            line.put("sent_messages_per_s", (relay.messages() - messages) / seconds)
                    .put("sent_bytes_per_s", (relay.bytes() - bytes) / seconds);
        }
        CpuUsage used = CpuUsage.now(serverPid).since(before);
        line.put("client_cpu_while_held", used.clientNanos() / 1e9 / seconds)
                .put("server_cpu_while_held", used.serverNanos() / 1e9 / seconds);
    }

    /** Tries some of the names with another client. Returns how many it was granted; the correct number is 0. */
    private long granted(LockClient other) {
        long granted = 0;
        for (int i = 0; i < PROBES; i++) {
            long name = (long) i * locks / PROBES;
            granted += other.lock("many-" + name, options).tryAcquire().isPresent() ? 1 : 0;
        }
        return granted;
    }
}
