package io.claviger.lab.crash;

import io.claviger.ldlm.LdlmClient;
import io.claviger.ldlm.LdlmLock;
import io.claviger.ldlm.LdlmOptions;
import io.claviger.testkit.HistoryChecker.Grant;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The part of the load that only a server takes: clients of the text protocol and of LDLM, and a contender for their locks. */
final class ProtocolClients {
    private static final int CONTENDER_PAUSE_MILLIS = 100;

    /** The lease of text and LDLM clients. It is short, because their grants outlast a failover by this time (S17). */
    private static final int SHORT_LEASE_SECONDS = 1;

    private static final int CONNECT_MILLIS = 5_000;
    private static final Pattern TEXT_GRANT = Pattern.compile("ok,token:(\\d+),key:.*");

    private final CrashServer server;
    private final CrashLoad load;
    private final LdlmClient ldlm;
    private final Queue<BoundLocks> bound = new ConcurrentLinkedQueue<>();

    /** Connects to a running server, and adds the workers to the load. */
    ProtocolClients(CrashServer server, CrashLoad load) {
        this.server = server;
        this.load = load;
        ldlm = LdlmClient.builder("127.0.0.1:" + server.grpcPort()).retries(0).connect();
        load.startKind("text client", this::lockWithText);
        load.startKind("LDLM client", this::lockWithLdlm);
        load.start("contender", this::contend);
    }

    CrashLoad load() {
        return load;
    }

    private void lockWithText(Random random) throws IOException, InterruptedException {
        try (Socket socket = new Socket()) {
            socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(CrashRun.LIMIT_SECONDS));
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()), CONNECT_MILLIS);
            BufferedReader answers =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            String name = load.mutex(random);
            String lease = name.startsWith(BoundLocks.PREFIX) ? "" : ",lease:" + SHORT_LEASE_SECONDS;
            long asked = System.nanoTime();
            Matcher grant = TEXT_GRANT.matcher(ask(socket, answers, "lock,name:" + name + lease + ",wait:0.5,info:1"));
            if (!grant.matches()) {
                return;
            }
            long granted = System.nanoTime();
            Thread.sleep(random.nextInt(CrashLoad.MAX_HOLD_MILLIS));
            long releasing = System.nanoTime();
            long token = Long.parseLong(grant.group(1));
            boolean released = false;
            try {
                released = ask(socket, answers, "release").equals("released");
            } finally {
                // Only the answer to the release proves that the lock was held until then.
                load.add(new Grant(name, 1, 1, token, asked, granted, granted, released ? releasing : granted));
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
        String name = load.mutex(random);
        LdlmOptions options = name.startsWith(BoundLocks.PREFIX)
                ? LdlmOptions.DEFAULT
                : LdlmOptions.DEFAULT.withLockTimeout(Duration.ofSeconds(SHORT_LEASE_SECONDS));
        long asked = System.nanoTime();
        LdlmLock lock = ldlm.tryLock(name, options);
        if (!lock.isLocked()) {
            return;
        }
        long granted = System.nanoTime();
        Thread.sleep(random.nextInt(CrashLoad.MAX_HOLD_MILLIS));
        long token = lock.fencingToken().orElseThrow();
        long end = granted;
        try {
            long unlocking = System.nanoTime();
            if (lock.isLocked()) {
                lock.unlock();
                end = unlocking;
            }
        } finally {
            load.add(new Grant(lock.name(), 1, 1, token, asked, granted, granted, end));
        }
    }

    private void contend(Random random) throws InterruptedException {
        bound.forEach(locks -> locks.contend(load.client(), load::violation));
        Thread.sleep(random.nextInt(2 * CONTENDER_PAUSE_MILLIS));
    }

    /** Begins a round, and gives up the locks of earlier rounds that have been checked for long enough. */
    void begin(int number) throws IOException {
        load.begin(number);
        while (!bound.isEmpty() && bound.element().isOld()) {
            bound.remove().close();
        }
    }

    /** Lets a client ask for these locks until {@link #begin} or {@link #stop} gives them up. */
    void contendFor(BoundLocks locks) {
        bound.add(locks);
    }

    /** Ends the whole load, and closes the clients. */
    void stop() throws IOException, InterruptedException {
        load.stop();
        for (BoundLocks locks : bound) {
            locks.close();
        }
        ldlm.close();
    }
}
