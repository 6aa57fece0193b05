package io.claviger.examples;

import io.claviger.DistributedLock;
import io.claviger.DistributedReadWriteLock;
import io.claviger.DistributedSemaphore;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.MultiLease;
import io.claviger.MultiLock;
import io.claviger.election.LeaderElection;
import io.claviger.election.Leadership;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;

/**
 * The Java examples of the README, of {@code docs/java.md} and of the Javadoc on leader election, word for word. A test compares the texts,
 * and {@link RunAll} runs the examples.
 */
final class ReadmeExamples {
    /** Storage that the examples protect. */
    interface Storage {
        void write(String data, long token);
    }

    /** A worker that the examples stop. */
    interface Worker {
        void cancel();
    }

    private final Storage storage;
    private final Worker worker;
    private final String data;

    ReadmeExamples(Storage storage, Worker worker, String data) {
        this.storage = storage;
        this.worker = worker;
        this.data = data;
    }

    void againstAServer() throws InterruptedException {
        try (LockClient client = LockClient.connect("claviger://localhost")) {
            try (Lease lease = client.lock("invoices/42").acquire()) {
                lease.onLost(reason -> worker.cancel());
                storage.write(data, lease.token().value());
            }
        }
    }

    void manyKinds(LockClient client) throws InterruptedException {
        Optional<Lease> slot = client.semaphore("es-slot", 10).acquire(Duration.ofSeconds(5));

        try (MultiLease both =
                MultiLock.of(client.lock("from"), client.lock("to")).acquire()) {
            both.checkpoint();
        }

        client.runLocked("nightly", lease -> storage.write(data, lease.token().value()));

        slot.ifPresent(Lease::close);
        DistributedReadWriteLock catalogue = client.readWriteLock("catalogue");
        try (Lease reading = catalogue.readLock().acquire()) {
            storage.write(data, reading.token().value());
        }
        LockOptions leased = LockOptions.lease(Duration.ofSeconds(30));
        CompletableFuture<Lease> later = client.lock("nightly", leased).acquireAsync();
        later.thenAccept(Lease::close).join();
    }

    void waitForAWhile(LockClient client) throws InterruptedException {
        Optional<Lease> granted = client.lock("nightly").acquire(Duration.ofSeconds(30));
        if (granted.isEmpty()) {
            System.out.println("another process has the lock");
            return;
        }
        try (Lease lease = granted.get()) {
            storage.write(data, lease.token().value());
        }
    }

    @SuppressWarnings("NullAway") // The invoice is there.
    static String withAResult(LockClient client, Map<String, String> invoices) throws InterruptedException {
        String next = client.callLocked("invoices", lease -> invoices.remove("next"));

        return next;
    }

    void inSteps(LockClient client, List<String> invoices) throws InterruptedException {
        client.runLocked("invoices", lease -> {
            for (String invoice : invoices) {
                lease.checkpoint(); // Throws LeaseLostException if the lock is lost.
                storage.write(invoice, lease.token().value());
            }
        });
    }

    /** Returns false if the job has run in the last 10 minutes. */
    boolean onceOnSeveralHosts(LockClient client) {
        DistributedLock lock = client.lock("backup", LockOptions.atLeast(Duration.ofMinutes(10)));
        boolean ran = client.tryRunLocked(
                lock, lease -> storage.write(data, lease.token().value()));

        return ran;
    }

    void oneOfTen(LockClient client) throws InterruptedException {
        DistributedSemaphore slots = client.semaphore("es-slot", 10);
        client.runLocked(slots, slot -> System.out.println("one of ten"));
        client.runLocked(slots.permits(3), three -> System.out.println("counts as three"));
    }

    void oneOfTwenty(LockClient client) throws InterruptedException {
        client.runLocked(client.limit("api", 20), slot -> System.out.println("one of twenty"));
    }

    void readersAndWriters(LockClient client) throws InterruptedException {
        DistributedReadWriteLock catalogue = client.readWriteLock("catalogue");
        client.runLocked(catalogue.readLock(), lease -> System.out.println("one of many readers"));
        client.runLocked(
                catalogue.writeLock(),
                lease -> storage.write(data, lease.token().value()));
    }

    CompletableFuture<Void> withoutBlocking(LockClient client) {
        CompletableFuture<Lease> granted = client.lock("nightly").acquireAsync();
        CompletableFuture<Void> done = granted.thenAccept(lease -> {
            try (lease) {
                storage.write(data, lease.token().value());
            }
        });

        return done;
    }

    static void asAJavaLock(LockClient client) {
        Lock lock = client.lock("nightly").asJavaLock();
        lock.lock();
        try {
            System.out.println("working");
        } finally {
            lock.unlock();
        }
    }

    void lead(LockClient client, String candidate, AtomicBoolean stopped) throws InterruptedException {
        LeaderElection election = LeaderElection.of(client, "scheduler", candidate);
        while (!stopped.get()) {
            try (Leadership leadership = election.campaign()) {
                leadership.onLost(reason -> worker.cancel());
                while (leadership.isLeader() && !stopped.get()) {
                    storage.write(data, leadership.token().value());
                }
            }
        }
    }

    void handOver(LockClient client, LockClient otherProcess) throws InterruptedException {
        String text = client.lock("pipeline").acquire().handOff();
        try (Lease adopted = otherProcess.adopt(text)) {
            storage.write(data, adopted.token().value());
        }
    }

    static void onATable(Storage storage, String data) throws Exception {
        try (LockClient client = LockClient.connect("dynamodb:locks")) {
            client.runLocked(
                    "nightly", lease -> storage.write(data, lease.token().value()));
        }
    }
}
