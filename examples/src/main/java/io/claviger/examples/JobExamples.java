package io.claviger.examples;

import io.claviger.FencingToken;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.PoolLease;
import io.claviger.micrometer.JobMetrics;
import io.claviger.once.CalendarPeriod;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Lock;

/** The examples of run-once jobs, pools and reentrant locks in {@code docs/java.md} and the Javadoc, word for word. */
final class JobExamples {
    private final LockClient client;
    private final List<String> done = new ArrayList<>();

    JobExamples(LockClient client) {
        this.client = client;
    }

    /** Returns the work that the examples have done. */
    List<String> done() {
        return List.copyOf(done);
    }

    void once() throws InterruptedException {
        client.once("migrate", "v42").run(attempt -> migrate(attempt.lease().token()));
        client.oncePer("reminders", CalendarPeriod.DAY).run(attempt -> remind());
    }

    void scheduled(Instant scheduled, Instant next) throws InterruptedException {
        client.onceAt("nightly", scheduled, next)
                .withOptions(LockOptions.atMost(Duration.ofHours(2)))
                .recordingErrorMessages()
                .run(attempt -> backUp());
    }

    JobMetrics metrics(MeterRegistry meters) {
        JobMetrics jobs = new JobMetrics(client);
        jobs.bindTo(meters);

        return jobs;
    }

    Optional<String> withAResult() throws InterruptedException {
        Optional<String> receipt = client.once("charge/7", "7")
                .withAttempts(1)
                .keptFor(Duration.ofDays(90))
                .call(attempt -> charge(7));

        return receipt;
    }

    void oneOfAPool() throws InterruptedException {
        try (PoolLease gpu = client.pool("gpus", List.of("gpu0", "gpu1")).acquire()) {
            train(gpu.item(), gpu.token());
        }
    }

    void reentrant() {
        Lock lock = client.lock("orders/7").asReentrantLock();
        lock.lock();
        try {
            pay(7); // may lock "orders/7" again
        } finally {
            lock.unlock();
        }
    }

    private void migrate(FencingToken token) {
        done.add("migrate with token " + token.value());
    }

    private void remind() {
        done.add("remind");
    }

    private void backUp() {
        done.add("back up");
    }

    private String charge(int invoice) {
        done.add("charge " + invoice);
        return "receipt " + done.size();
    }

    private void train(String gpu, FencingToken token) {
        done.add("train on " + gpu + " with token " + token.value());
    }

    private void pay(int order) {
        Lock again = client.lock("orders/" + order).asReentrantLock();
        again.lock();
        try {
            done.add("pay " + order);
        } finally {
            again.unlock();
        }
    }
}
