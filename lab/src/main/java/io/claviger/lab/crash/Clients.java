package io.claviger.lab.crash;

import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** All clients of one server or cluster, and the checks of what they have seen. */
final class Clients {
    private final CrashServer server;
    private final CrashLoad load;
    private final Job job;
    private final Watchers watchers;
    private final ProtocolClients protocols;
    private final Optional<RecordClients> records;
    private long checkedNanos = System.nanoTime();
    private int holders;

    /** A new client that holds two locks during an accident, one of them with waiters. */
    record Holder(LockClient client, Pulse pulse, List<KeptLock> locks) implements AutoCloseable {
        @Override
        public void close() {
            pulse.close();
            client.close();
        }
    }

    /**
     * Connects to a running server, and starts the load.
     *
     * @param checker the program of {@code lab/linearizability}
     */
    Clients(CrashServer server, long seed, Optional<Path> checker) throws IOException, InterruptedException {
        this.server = server;
        job = server.patience().get("the lock of the job", () -> new Job(server.uri()));
        load = server.patience().get("a session", () -> CrashLoad.started(server.uri(), seed));
        if (server.setup().isCluster()) {
            load.calmDown();
        }
        protocols = new ProtocolClients(server, load);
        watchers = new Watchers(server.uri(), load);
        records = checker.map(program -> new RecordClients(server, load, program));
    }

    CrashLoad load() {
        return load;
    }

    Job job() {
        return job;
    }

    ProtocolClients protocols() {
        return protocols;
    }

    Holder hold() throws IOException, InterruptedException {
        return server.patience().get("the locks of a new client", () -> {
            int number = ++holders;
            LockClient client = LockClient.connect(server.uri());
            Pulse pulse = new Pulse(client);
            try (RemoteAdmin admin = RemoteConfig.parse(server.uri()).connectAdmin()) {
                KeptLock alone = new KeptLock(load, client, "kept-" + number, LockOptions.DEFAULT);
                KeptLock awaited = new KeptLock(load, client, "awaited-" + number, CrashLoad.LEASE);
                awaited.addWaiter(admin);
                awaited.addWaiter(admin);
                return new Holder(client, pulse, List.of(alone, awaited));
            } catch (IOException | RuntimeException failed) {
                new Holder(client, pulse, List.of()).close();
                throw failed;
            }
        });
    }

    /** Checks locks, records and workers after an accident. */
    void check(Holder holder) throws IOException, InterruptedException {
        Patience patience = server.patience();
        try (LockClient fresh = patience.get("a session", () -> LockClient.connect(server.uri()))) {
            patience.run("the records", () -> load.checkRecords(fresh));
            for (KeptLock lock : holder.locks()) {
                lock.check(fresh, () -> !holder.pulse().explainsLossSince(checkedNanos));
            }
            job.check(patience, load::violation);
            load.checkProgress();
            watchers.check(
                    patience, name -> name.startsWith("kept-") || name.startsWith("awaited-") || name.equals("job"));
            if (records.isPresent()) {
                patience.run("the history", () -> records.get().check(fresh));
            }
        }
        long now = System.nanoTime();
        List<String> losses = load.takeLosses();
        if (!losses.isEmpty()
                && !load.pulse().explainsLossSince(checkedNanos)
                && !holder.pulse().explainsLossSince(checkedNanos)) {
            load.violation("S6: clients lost locks although the outage was short: " + losses);
        }
        checkedNanos = now;
    }

    /** Stops the load, and checks that no locks with certain names remain after all clients have closed (S9, L3). */
    void finish(Predicate<String> names) throws IOException, InterruptedException {
        protocols.stop();
        records.ifPresent(RecordClients::close);
        job.close();
        server.patience().run("the list of locks", () -> {
            try (RemoteAdmin admin = RemoteConfig.parse(server.uri()).connectAdmin()) {
                load.checkNoLocksStay(admin, names);
            }
        });
        watchers.check(server.patience(), name -> true);
        watchers.close();
    }
}
