package io.claviger.cli;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ServerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A server, and the command lines that run a job under one of its locks with the launcher of the distribution. */
final class JobServer implements AutoCloseable {
    static final Path HOME = Path.of(System.getProperty("claviger.distribution"));

    private final ClavigerServer server;
    private final int port;

    JobServer() throws Exception {
        server = ClavigerServer.start(
                ServerConfig.builder().textPort(0).grpcPort(ServerConfig.OFF).build());
        port = server.fronts().get(0).address().getPort();
    }

    /** Skips the test unless the system has the programs, in {@code /usr/bin}. */
    static void assumeLinuxWith(String... programs) throws Exception {
        assumeTrue(Files.isReadable(Path.of("/proc/self/environ")), "needs Linux");
        Program.Result env = Program.start(Map.of(), List.of("env", "--default-signal", "true"))
                .await();
        assumeTrue(env.status() == 0, "needs env of coreutils 8.31");
        for (String program : programs) {
            assumeTrue(Files.isExecutable(Path.of("/usr/bin", program)), "needs " + program);
        }
    }

    String url() {
        return "claviger://127.0.0.1:" + port;
    }

    int waiters(String lock) {
        try (RemoteAdmin admin = RemoteConfig.parse(url()).connectAdmin()) {
            return admin.lock(lock).map(report -> report.lock().waiting()).orElse(0);
        }
    }

    /**
     * Returns the words before the job.
     *
     * @param tool {@code run} or {@code tcpnetlock_do}
     */
    List<String> wrapper(String tool, String lock, String... optionsOfRun) {
        List<String> words = new ArrayList<>();
        if (tool.equals("run")) {
            words.addAll(List.of(HOME.resolve("bin/claviger").toString(), "run", "--url", url()));
            words.addAll(List.of(optionsOfRun));
            words.add(lock);
        } else {
            words.addAll(List.of(HOME.resolve("bin/" + tool).toString(), "--host=127.0.0.1", "--port=" + port));
            words.add("--lock-name=" + lock);
        }
        words.add("--");
        return words;
    }

    @Override
    public void close() {
        server.close();
    }
}
