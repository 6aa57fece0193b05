package io.claviger.lab.interop;

import com.google.gson.JsonObject;
import io.claviger.LockClient;
import io.claviger.dynamodb.Lynk;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A {@link Lynk} client that {@link DynamoDriver} controls, with its locks. Thread-safe. */
final class DrivenLynk implements DynamoDriver.DrivenClient {
    private final Lynk.Session session;

    /** The locks, by the names that the test suite gave them. */
    private final Map<String, Lynk.Lock> locks = new ConcurrentHashMap<>();

    private DrivenLynk(Lynk.Session session) {
        this.session = session;
    }

    /** Opens a session. The request may set a lease, which applies to adopted locks, because the serialized text does not contain one. */
    static DrivenLynk open(DriverRequest request) {
        String table = request.text("table");
        return new DrivenLynk(request.findText("lease")
                .map(seconds -> Lynk.over(LockClient.connect("dynamodb:" + table + "?layout=lynk&token=off&lease="
                        + seconds + "s&label=" + request.text("host"))))
                .orElseGet(() -> Lynk.getSession(table, request.text("host"))));
    }

    @Override
    public JsonObject run(String operation, DriverRequest request) throws InterruptedException, IOException {
        JsonObject response = new JsonObject();
        switch (operation) {
            case "acquire" -> acquire(create(request), request);
            case "refresh" -> lock(request).refresh();
            case "release" -> lock(request).release();
            case "serialize" -> response.addProperty("text", lock(request).serialize());
            case "deserialize" -> locks.put(request.text("lock"), session.deserializeLock(request.text("text")));
            case "contend" -> contend(request);
            default -> throw new IllegalArgumentException("cannot " + operation);
        }
        return response;
    }

    private Lynk.Lock create(DriverRequest request) {
        return locks.computeIfAbsent(
                request.text("lock"),
                lock -> request.flag("no_refresh")
                        ? session.createLockWithoutRefresh(request.text("name"))
                        : session.createLock(request.text("name")));
    }

    private static void acquire(Lynk.Lock lock, DriverRequest request) throws InterruptedException {
        Duration lease = request.seconds("lease_duration").orElse(Lynk.DEFAULT_LEASE);
        lock.acquire(lease, request.seconds("max_wait_seconds").orElse(Lynk.DEFAULT_MAX_WAIT));
    }

    private void contend(DriverRequest request) throws InterruptedException, IOException {
        CheckedCriticalSection section = request.section();
        for (int i = 0; i < request.integer("times"); i++) {
            Lynk.Lock lock = session.createLock(request.text("name"));
            acquire(lock, request);
            section.pass();
            lock.release();
        }
    }

    private Lynk.Lock lock(DriverRequest request) {
        Lynk.Lock lock = locks.get(request.text("lock"));
        if (lock == null) {
            throw new IllegalArgumentException("no lock " + request.text("lock"));
        }
        return lock;
    }
}
