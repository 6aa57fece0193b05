package io.claviger.lab.bench.client;

import com.google.gson.JsonParser;
import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.LiveHeapMeter;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Lets many HTTP calls wait for one lock, each on its own connection, and measures the server's heap. The calls are sent
 * without a pause. Meanwhile the holder must be able to renew.
 */
public final class WaitingCalls {
    private static final String USAGE = "WaitingCalls port=N server-pid=N [calls=10000]";
    private static final String NAME = "crowded";

    /** A call waits for 30 s at most. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(25);

    private final int port;
    private final long serverPid;
    private final int count;
    private final List<MinimalHttpConnection> connections = new ArrayList<>();

    private WaitingCalls(int port, long serverPid, int count) {
        this.port = port;
        this.serverPid = serverPid;
        this.count = count;
    }

    /** Runs the measurement. The exit status is 1 if a call did not wait, and 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("WaitingCalls", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            int port = Integer.parseInt(given.text("port"));
            long serverPid = Long.parseLong(given.text("server-pid"));
            int count = (int) given.number("calls", 10_000, 1, 100_000);
            given.finish();
            return new WaitingCalls(port, serverPid, count)::run;
        });
    }

    private boolean run() throws IOException, InterruptedException {
        try (MinimalHttpConnection holder = new MinimalHttpConnection(port)) {
            String held = HttpLockAdapter.newRequest();
            holder.call("PUT", held, HttpLockAdapter.requestBody(NAME)).expect(200);
            long emptyBytes = LiveHeapMeter.of(serverPid);
            long began = System.nanoTime();
            for (int i = 0; i < count; i++) {
                connections.add(new MinimalHttpConnection(port));
                connections.get(i).send("PUT", HttpLockAdapter.newRequest(), HttpLockAdapter.requestBody(NAME));
            }
            Map<String, Integer> responseCounts = awaitQueue(holder, began);
            double seconds = (System.nanoTime() - began) / 1e9;
            long waitingBytes = LiveHeapMeter.of(serverPid);
            holder.call("POST", held + "/renew", "").expect(200);
            System.out.println(new BenchmarkResult()
                    .put("calls", count)
                    .put("waiting", connections.size())
                    .put("queued_after_s", seconds)
                    .put("heap_mib", waitingBytes / (double) (1 << 20))
                    .put("bytes_per_call", (waitingBytes - emptyBytes) / count));
            responseCounts.forEach((description, calls) -> System.err.println(calls + " calls got " + description));
            return responseCounts.isEmpty();
        } finally {
            connections.forEach(MinimalHttpConnection::close);
        }
    }

    /** Waits until each call is in the queue or has a response. Returns how often each response came. */
    private Map<String, Integer> awaitQueue(MinimalHttpConnection holder, long began)
            throws IOException, InterruptedException {
        Map<String, Integer> responseCounts = new TreeMap<>();
        while (queued(holder) < connections.size()) {
            if (System.nanoTime() - began > TIMEOUT_NANOS) {
                throw new IllegalStateException(
                        "only " + queued(holder) + " calls have reached the queue: " + responseCounts);
            }
            TimeUnit.MILLISECONDS.sleep(100);
            removeCompleted(responseCounts);
        }
        removeCompleted(responseCounts);
        return responseCounts;
    }

    private void removeCompleted(Map<String, Integer> responseCounts) throws IOException {
        for (int i = connections.size() - 1; i >= 0; i--) {
            if (connections.get(i).hasResponse()) {
                try (MinimalHttpConnection done = connections.remove(i)) {
                    MinimalHttpConnection.Response response = done.receive();
                    responseCounts.merge(
                            response.status() + " " + response.body().strip(), 1, Integer::sum);
                }
            }
        }
    }

    private static int queued(MinimalHttpConnection holder) {
        MinimalHttpConnection.Response busy =
                holder.call("PUT", HttpLockAdapter.newRequest(), "{\"name\":\"" + NAME + "\"}");
        return JsonParser.parseString(busy.expect(423))
                .getAsJsonObject()
                .get("waiting")
                .getAsInt();
    }
}
