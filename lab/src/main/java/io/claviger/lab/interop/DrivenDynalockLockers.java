package io.claviger.lab.interop;

import com.google.gson.JsonObject;
import io.claviger.dynamodb.Dynalock;
import io.claviger.dynamodb.DynalockLocker;
import io.claviger.dynamodb.DynalockLocker.LockOption;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** The locks of a {@link DrivenDynalock}. Thread-safe. */
final class DrivenDynalockLockers {
    private final Dynalock store;
    private final Map<String, LockerState> kept = new ConcurrentHashMap<>();

    DrivenDynalockLockers(Dynalock store) {
        this.store = store;
    }

    /** A lock and its observable state. */
    private static final class LockerState {
        private final DynalockLocker locker;
        private final CompletableFuture<Void> stopRenewing;
        private volatile CompletableFuture<Void> lost = new CompletableFuture<>();

        private LockerState(DynalockLocker locker, CompletableFuture<Void> stopRenewing) {
            this.locker = locker;
            this.stopRenewing = stopRenewing;
        }
    }

    JsonObject run(String operation, DriverRequest request) throws InterruptedException, IOException {
        JsonObject response = new JsonObject();
        switch (operation) {
            case "new_lock" -> kept.put(request.text("lock"), create(request));
            case "lock" -> lock(request);
            case "lost" -> of(request).lost.join();
            case "unlock" -> of(request).locker.unlock();
            case "stop_renewing" -> of(request).stopRenewing.complete(null);
            case "cycles" -> cycles(request);
            case "contend" -> contend(request);
            default -> throw new IllegalArgumentException("cannot " + operation);
        }
        return response;
    }

    private LockerState create(DriverRequest request) {
        CompletableFuture<Void> stop = new CompletableFuture<>();
        List<LockOption> options = new ArrayList<>();
        options.add(DynalockLocker.lockWithTTL(ttl(request)));
        options.add(DynalockLocker.lockWithRenewLock(stop));
        request.findText("bytes")
                .ifPresent(bytes -> options.add(
                        DynalockLocker.lockWithBytes(Base64.getDecoder().decode(bytes))));
        if (request.flag("no_renew")) {
            options.add(DynalockLocker.lockWithNoRenew());
        }
        return new LockerState(store.newLock(request.text("key"), options.toArray(new LockOption[0])), stop);
    }

    private void lock(DriverRequest request) throws InterruptedException {
        LockerState lock = of(request);
        CompletableFuture<Void> stop = new CompletableFuture<>();
        request.seconds("wait").ifPresent(wait -> stop.completeOnTimeout(null, wait.toNanos(), TimeUnit.NANOSECONDS));
        lock.lost = lock.locker.lock(stop);
    }

    /** Locks and unlocks several times, with a pause in between during which a renewal may be due. */
    private void cycles(DriverRequest request) throws InterruptedException {
        DynalockLocker locker = of(request).locker;
        for (int i = 0; i < request.integer("times"); i++) {
            CompletableFuture<Void> lost = locker.lock();
            Thread.sleep(request.seconds("pause").orElse(Duration.ZERO).toMillis());
            unlock(locker, lost);
        }
    }

    private void contend(DriverRequest request) throws InterruptedException, IOException {
        CheckedCriticalSection section = request.section();
        for (int i = 0; i < request.integer("times"); i++) {
            DynalockLocker locker = store.newLock(request.text("key"), DynalockLocker.lockWithTTL(ttl(request)));
            CompletableFuture<Void> lost = locker.lock();
            section.pass();
            unlock(locker, lost);
        }
    }

    private static void unlock(DynalockLocker locker, CompletableFuture<Void> lost) {
        if (lost.isDone()) {
            throw new IllegalStateException("lost");
        }
        locker.unlock();
    }

    private static Duration ttl(DriverRequest request) {
        return request.seconds("ttl").orElse(DynalockLocker.DEFAULT_LOCK_TTL);
    }

    private LockerState of(DriverRequest request) {
        LockerState lock = kept.get(request.text("lock"));
        if (lock == null) {
            throw new IllegalArgumentException("no lock " + request.text("lock"));
        }
        return lock;
    }
}
