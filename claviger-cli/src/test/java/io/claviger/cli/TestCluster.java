package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.claviger.LockClient;
import io.claviger.ServerAddress;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.cli.process.ToolProcess;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ClusterConfig;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import io.claviger.testkit.internal.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** The nodes a, b and c in this process, with the messages that they log. */
final class TestCluster implements AutoCloseable {
    static final String[] ALL = {"a", "b", "c"};

    /** An election timeout with which only the test changes the leader. */
    static final Duration PATIENT = Duration.ofSeconds(10);

    private final Path folder;
    private final Duration electionTimeout;
    private final Map<String, ClavigerServer> running = new TreeMap<>();
    private final Map<String, ServerAddress> members = new TreeMap<>();
    private final Map<String, Integer> ports = new TreeMap<>();
    private final List<String> messages = new CopyOnWriteArrayList<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.claviger.server.cluster");
    private final AppenderBase<ILoggingEvent> collector = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            messages.add(event.getFormattedMessage());
        }
    };

    TestCluster(Path folder) throws IOException {
        this(folder, ClusterConfig.DEFAULT_ELECTION_TIMEOUT);
    }

    TestCluster(Path folder, Duration electionTimeout) throws IOException {
        this.folder = folder;
        this.electionTimeout = electionTimeout;
        move(ALL);
        collector.start();
        logger.addAppender(collector);
    }

    /** Chooses new addresses for nodes. Each node uses the newest addresses from its next start on. */
    void move(String... names) throws IOException {
        for (String name : names) {
            members.put(name, new ServerAddress("127.0.0.1", FreePorts.next()));
            ports.put(name, FreePorts.next());
        }
    }

    Path directory(String name) {
        return folder.resolve(name);
    }

    String address(String name) {
        return String.valueOf(members.get(name));
    }

    void start(String... names) throws ServerStartException {
        for (String name : names) {
            ServerConfig config = ServerConfig.builder()
                    .textPort(Objects.requireNonNull(ports.get(name)))
                    .grpcPort(ServerConfig.OFF)
                    .dataDirectory(directory(name))
                    .cluster(new ClusterConfig(name, members, Optional.empty(), electionTimeout))
                    .build();
            running.put(name, ClavigerServer.start(config));
        }
    }

    /** Starts a node with another directory, as a process of its own. */
    Program startProcess(String name, Path directory, String... javaOptions) throws IOException {
        String all = Stream.of(ALL).map(each -> each + "=" + address(each)).collect(Collectors.joining(","));
        List<String> command = Program.command(
                "claviger",
                "serve",
                "--node=" + name,
                "--cluster=" + all,
                "--data-dir=" + directory,
                "--text-port=" + ports.get(name),
                "--grpc-port=off",
                "--http-port=off",
                "--ipc-socket=off",
                "--election-timeout=" + electionTimeout.toMillis() + "ms");
        // After the usual options, so that these replace them.
        command.addAll(command.indexOf(Main.class.getName()), List.of(javaOptions));
        return Program.start(Map.of("CLAVIGER_VOLATILE", ""), command);
    }

    void stop(String... names) {
        for (String name : names) {
            Objects.requireNonNull(running.remove(name)).close();
        }
    }

    String uri(String... names) {
        return Stream.of(names)
                .map(name -> "127.0.0.1:" + ports.get(name))
                .collect(Collectors.joining(",", "claviger://", "?connect-timeout=60s"));
    }

    LockClient connect(String... names) {
        return LockClient.connect(uri(names));
    }

    RemoteAdmin administer(String... names) {
        return RemoteConfig.parse(uri(names)).connectAdmin();
    }

    /** Waits until all nodes are members, and makes one of them the leader. */
    void makeLeader(String name) throws Exception {
        try (RemoteAdmin admin = administer(ALL)) {
            ToolProcess.until(
                    "all nodes have joined",
                    () -> admin.nodes().stream()
                                    .filter(node -> node.state().matches("(leads|follows).*"))
                                    .count()
                            == ALL.length);
        }
        InJvm lead = InJvm.start(new BackendClientFactory(), "cluster", "lead", name, "--url", uri(ALL));
        assertThat(lead.status()).as(lead.err()).isZero();
    }

    List<String> messages() {
        return messages;
    }

    void awaitMessage(String part) throws InterruptedException {
        ToolProcess.until("a node logs: " + part, () -> messages.stream().anyMatch(line -> line.contains(part)));
    }

    @Override
    public void close() {
        running.values().forEach(ClavigerServer::close);
        logger.detachAppender(collector);
    }
}
