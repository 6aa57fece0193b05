package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.DistributedLock;
import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import io.claviger.ldlm.LdlmClient;
import io.claviger.ldlm.LdlmException;
import io.claviger.ldlm.LdlmLock;
import io.claviger.ldlm.LdlmOptions;
import io.claviger.testkit.HistoryChecker;
import io.claviger.testkit.HistoryChecker.Grant;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A continuous load from four kinds of clients: Java locks, Java records, the text protocol and LDLM. The clients record their grants and
 * writes. All kinds use the same mutex names. Failures are expected while the server is down; contradictions are not.
 */
final class CrashLoad {
    static final LockOptions LEASE = LockOptions.lease(Duration.ofSeconds(15));

    private static final int WORKERS_PER_KIND = 3;
    private static final int MUTEXES = 3;
    private static final int SEMAPHORE_PERMITS = 3;
    private static final int RECORDS = 3;
    private static final int MAX_HOLD_MILLIS = 10;
    private static final int PAUSE_MILLIS = 5;

    /** Faster retries would take the processor from a server that starts. */
    private static final int RETRY_MILLIS = 100;

    private static final int CONTENDER_PAUSE_MILLIS = 100;

    /** The lease of text and LDLM clients. It is short, because their grants outlast a failover by this time (S17). */
    private static final int SHORT_LEASE_SECONDS = 1;

    private static final int CONNECT_MILLIS = 5_000;
    private static final String COUNTER = "counter";
    private static final Pattern TEXT_GRANT = Pattern.compile("ok,token:(\\d+),key:.*");

    /** A single request and the steps that follow from it. */
    private interface Cycle {
        void run(Random random) throws IOException, InterruptedException;
    }

    private record Worker(String name, Thread thread, AtomicLong cycles) {}

    private final CrashServer server;
    private final LockClient client;
    private final LdlmClient ldlm;
    private final List<Worker> workers = new ArrayList<>();
    private final HistoryChecker history = new HistoryChecker();
    private final Queue<String> violations = new ConcurrentLinkedQueue<>();
    private final Queue<String> losses = new ConcurrentLinkedQueue<>();
    private final Map<String, Long> newestVersions = new ConcurrentHashMap<>();
    private final AtomicLong writes = new AtomicLong();
    private final AtomicLong counted = new AtomicLong();
    private final AtomicLong perhapsCounted = new AtomicLong();
    private final Queue<BoundLocks> bound = new ConcurrentLinkedQueue<>();
    private volatile int round;
    private volatile boolean stopping;

    /** Connects to a running server and starts the workers. */
    CrashLoad(CrashServer server, long seed) {
        this.server = server;
        client = LockClient.connect(server.uri());
        ldlm = LdlmClient.builder("127.0.0.1:" + server.grpcPort()).retries(0).connect();
        for (int i = 0; i < WORKERS_PER_KIND; i++) {
            start("Java lock client " + i, seed, this::lockWithJava);
            start("record client " + i, seed, this::useRecords);
            start("text client " + i, seed, this::lockWithText);
            start("LDLM client " + i, seed, this::lockWithLdlm);
        }
        start("contender", seed, this::contend);
    }

    private void start(String name, long seed, Cycle cycle) {
        Random random = new Random(seed * 31 + workers.size());
        AtomicLong cycles = new AtomicLong();
        Thread thread = new Thread(() -> repeat(name, cycle, random, cycles), name);
        thread.setDaemon(true);
        workers.add(new Worker(name, thread, cycles));
        thread.start();
    }

    private void repeat(String name, Cycle cycle, Random random, AtomicLong cycles) {
        while (!stopping) {
            try {
                cycle.run(random);
                cycles.incrementAndGet();
            } catch (IOException | ClavigerException | LdlmException unavailable) {
                // The server is down, or its disk is full. Contradictions are recorded where they are found.
                pause(random, RETRY_MILLIS);
            } catch (InterruptedException interrupted) {
                return;
            } catch (RuntimeException unexpected) {
                violation("the " + name + " failed with " + unexpected);
            }
            pause(random, PAUSE_MILLIS);
        }
    }

    private static void pause(Random random, int maxMillis) {
        try {
            Thread.sleep(random.nextInt(maxMillis));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    // ------------------------------------------------------------------------------------------ the kinds of clients

    private void lockWithJava(Random random) throws InterruptedException {
        boolean mutex = random.nextInt(4) > 0;
        LockOptions options = random.nextBoolean() ? LEASE : LockOptions.DEFAULT;
        DistributedLock lock =
                mutex ? client.lock(mutex(random), options) : client.semaphore("semaphore", SEMAPHORE_PERMITS, options);
        long asked = System.nanoTime();
        Optional<Lease> lease = random.nextInt(4) > 0 ? lock.acquire(Duration.ofMillis(500)) : lock.tryAcquire();
        if (lease.isEmpty()) {
            return;
        }
        long granted = System.nanoTime();
        lease.get().onLost(reason -> lost(lock.name(), reason));
        long sure = granted;
        long until = granted + TimeUnit.MILLISECONDS.toNanos(random.nextInt(MAX_HOLD_MILLIS));
        // The lock was certainly held until the last time at which its validity had not ended.
        for (long now = granted; lease.get().isValid(); now = System.nanoTime()) {
            sure = now;
            if (now - until >= 0) {
                break;
            }
            Thread.sleep(1);
        }
        long token = lease.get().token().value();
        add(new Grant(lock.name(), 1, mutex ? 1 : SEMAPHORE_PERMITS, token, asked, granted, granted, sure));
        lease.get().release();
    }

    private void lockWithText(Random random) throws IOException, InterruptedException {
        try (Socket socket = new Socket()) {
            socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(CrashRun.LIMIT_SECONDS));
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()), CONNECT_MILLIS);
            BufferedReader answers =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            String name = mutex(random);
            String lease = name.startsWith(BoundLocks.PREFIX) ? "" : ",lease:" + SHORT_LEASE_SECONDS;
            long asked = System.nanoTime();
            Matcher grant = TEXT_GRANT.matcher(ask(socket, answers, "lock,name:" + name + lease + ",wait:0.5,info:1"));
            if (!grant.matches()) {
                return;
            }
            long granted = System.nanoTime();
            Thread.sleep(random.nextInt(MAX_HOLD_MILLIS));
            long releasing = System.nanoTime();
            long token = Long.parseLong(grant.group(1));
            boolean released = false;
            try {
                released = ask(socket, answers, "release").equals("released");
            } finally {
                // Only the answer to the release proves that the lock was held until then.
                add(new Grant(name, 1, 1, token, asked, granted, granted, released ? releasing : granted));
            }
        }
    }

    /** Sends a line and returns the answer. */
    static String ask(Socket socket, BufferedReader answers, String line) throws IOException {
        socket.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
        String answer = answers.readLine();
        if (answer == null) {
            throw new IOException("the connection has ended");
        }
        return answer;
    }

    private void lockWithLdlm(Random random) throws InterruptedException {
        String name = mutex(random);
        LdlmOptions options = name.startsWith(BoundLocks.PREFIX)
                ? LdlmOptions.DEFAULT
                : LdlmOptions.DEFAULT.withLockTimeout(Duration.ofSeconds(SHORT_LEASE_SECONDS));
        long asked = System.nanoTime();
        LdlmLock lock = ldlm.tryLock(name, options);
        if (!lock.isLocked()) {
            return;
        }
        long granted = System.nanoTime();
        Thread.sleep(random.nextInt(MAX_HOLD_MILLIS));
        long token = lock.fencingToken().orElseThrow();
        long end = granted;
        try {
            long unlocking = System.nanoTime();
            if (lock.isLocked()) {
                lock.unlock();
                end = unlocking;
            }
        } finally {
            add(new Grant(lock.name(), 1, 1, token, asked, granted, granted, end));
        }
    }

    private void contend(Random random) throws InterruptedException {
        bound.forEach(locks -> locks.contend(client, this::violation));
        Thread.sleep(random.nextInt(2 * CONTENDER_PAUSE_MILLIS));
    }

    private void useRecords(Random random) {
        KeyValueStore store = client.keyValues();
        String key = "record-" + random.nextInt(RECORDS);
        switch (random.nextInt(3)) {
            case 0 -> {
                long before = newestVersion(key);
                long version =
                        store.put(key, Value.text("v" + random.nextInt())).version();
                acknowledged(key, version);
                if (version <= before) {
                    violation("K1: a write of '" + key + "' has version " + version + " after " + before);
                }
            }
            case 1 -> read(store, key);
            default -> count(store);
        }
    }

    /** Adds 1 to the counter with a conditional write. */
    private void count(KeyValueStore store) {
        long atLeast = counted.get();
        Optional<Entry> seen = read(store, COUNTER);
        long value = seen.map(entry -> Long.parseLong(entry.value().asText())).orElse(0L);
        if (value < atLeast) {
            violation("S12: the counter is " + value + " after " + atLeast + " confirmed additions");
        }
        try {
            long expected = seen.map(Entry::version).orElse(KeyValueStore.ABSENT);
            store.atomicPut(COUNTER, Value.text(Long.toString(value + 1)), expected)
                    .ifPresent(written -> {
                        counted.incrementAndGet();
                        acknowledged(COUNTER, written.version());
                    });
        } catch (IndeterminateException unknown) {
            perhapsCounted.incrementAndGet();
        }
    }

    private Optional<Entry> read(KeyValueStore store, String key) {
        long before = newestVersion(key);
        Optional<Entry> entry = store.get(key);
        long version = entry.map(Entry::version).orElse(0L);
        if (version < before) {
            violation("S12: '" + key + "' has version " + version + ", but " + before + " was confirmed");
        }
        return entry;
    }

    private long newestVersion(String key) {
        return newestVersions.getOrDefault(key, 0L);
    }

    private void acknowledged(String key, long version) {
        writes.incrementAndGet();
        newestVersions.merge(key, version, Math::max);
    }

    /** One name is for grants without a lease. It changes with each round, because a failover blocks it for long (S18). */
    private String mutex(Random random) {
        int number = random.nextInt(MUTEXES + 1);
        return number == MUTEXES ? BoundLocks.PREFIX + round : "mutex-" + number;
    }

    /** Begins a round, and gives up the locks of earlier rounds that have been checked for long enough. */
    void begin(int number) throws IOException {
        round = number;
        while (!bound.isEmpty() && bound.element().isOld()) {
            bound.remove().close();
        }
    }

    /** Lets a client ask for these locks until {@link #begin} or {@link #stop} gives them up. */
    void contendFor(BoundLocks locks) {
        bound.add(locks);
    }

    // ------------------------------------------------------------------------------------------ results

    void add(Grant grant) {
        history.add(grant);
    }

    void violation(String text) {
        violations.add(text);
    }

    /** Records that a Java client lost a lock. */
    void lost(String name, LossReason reason) {
        losses.add(name + " (" + reason + ")");
    }

    /** Returns the locks that Java clients lost since the last call. */
    List<String> takeLosses() {
        List<String> taken = new ArrayList<>();
        for (String loss = losses.poll(); loss != null; loss = losses.poll()) {
            taken.add(loss);
        }
        return taken;
    }

    long grants() {
        return history.size();
    }

    long writes() {
        return writes.get();
    }

    /** Returns whether a client has seen a violation. Unlike {@link #violations}, this does not search the history. */
    boolean hasSeenViolation() {
        return !violations.isEmpty();
    }

    /** Returns all violations so far. */
    List<String> violations() {
        List<String> all = new ArrayList<>(violations);
        all.addAll(history.violations());
        return all;
    }

    /** Reads all records that have a confirmed write, and checks their versions. */
    void checkRecords(LockClient fresh) {
        newestVersions.keySet().forEach(key -> read(fresh.keyValues(), key));
    }

    /** Checks that every worker completes a request within the limit. */
    void checkProgress() throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(CrashRun.LIMIT_SECONDS);
        long[] before =
                workers.stream().mapToLong(worker -> worker.cycles().get()).toArray();
        for (int i = 0; i < before.length; i++) {
            while (workers.get(i).cycles().get() == before[i]) {
                if (System.nanoTime() - end > 0) {
                    violation("L1: the " + workers.get(i).name() + " completed no request for " + CrashRun.LIMIT_SECONDS
                            + " s although the server was back");
                    break;
                }
                Thread.sleep(1);
            }
        }
    }

    /** Ends the workers, checks the counter and closes the clients. */
    void stop() throws IOException, InterruptedException {
        stopping = true;
        for (Worker worker : workers) {
            worker.thread().join(TimeUnit.SECONDS.toMillis(CrashRun.LIMIT_SECONDS));
        }
        long most = counted.get() + perhapsCounted.get();
        long value = read(client.keyValues(), COUNTER)
                .map(entry -> Long.parseLong(entry.value().asText()))
                .orElse(0L);
        if (value < counted.get() || value > most) {
            violation("K4: the counter is " + value + " after " + counted + " to " + most + " additions");
        }
        for (BoundLocks locks : bound) {
            locks.close();
        }
        client.close();
        ldlm.close();
    }
}
