package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.client.NodeDetails;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.ldlm.LdlmClient;
import io.claviger.ldlm.LdlmClientBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A server with a data directory, or the nodes of a cluster. One thread controls it, and all may connect to it. */
final class ClusterUnderTest {
    /** The exit status of a server whose disk has failed. */
    private static final int DISK_FAILED = 70;

    private final CrashRunSetup setup;
    private final Supplier<String> javaOptions;
    private final PortAllocator ports = new PortAllocator();

    /** A cluster has one more than it has members, for a change of the members. */
    private final List<Node> all = new ArrayList<>();

    private final List<Node> members = new CopyOnWriteArrayList<>();
    private final Set<Node> mayEnd = new HashSet<>();
    private final Retrier retrier = new Retrier(this::watch);
    private volatile Optional<CrashTestCertificates> tls = Optional.empty();
    private @Nullable RemoteAdmin admin;

    /**
     * Describes the server. {@link #start} starts it.
     *
     * @param javaOptions returns the options for each start of a JVM
     */
    ClusterUnderTest(CrashRunSetup setup, Supplier<String> javaOptions) throws IOException {
        this.setup = setup;
        this.javaOptions = javaOptions;
        for (int i = 0; i < setup.nodes() + (setup.isCluster() ? 1 : 0); i++) {
            all.add(new Node(setup, i, ports));
        }
        members.addAll(all.subList(0, setup.nodes()));
        Runtime.getRuntime().addShutdownHook(new Thread(() -> all.forEach(Node::destroy)));
    }

    CrashRunSetup setup() {
        return setup;
    }

    /** Returns the members and the spare node. */
    List<Node> all() {
        return List.copyOf(all);
    }

    List<Node> members() {
        return List.copyOf(members);
    }

    Node anyMember(Random random) {
        List<Node> choice = members();
        return choice.get(random.nextInt(choice.size()));
    }

    /** Counts a spare node as a member from now on, with an empty data directory. The cluster does not know it yet. */
    Node addSpareNode() throws IOException {
        Node spare =
                all.stream().filter(node -> !members.contains(node)).findFirst().orElseThrow();
        spare.files().deleteData();
        members.add(spare);
        return spare;
    }

    /** Kills a node that the cluster has removed, and makes it a spare one. */
    void retire(Node node) throws InterruptedException {
        members.remove(node);
        node.kill();
    }

    /** Gives a stopped node another address. */
    void move(Node node) throws IOException {
        node.move(ports);
    }

    // ------------------------------------------------------------------------------------------ processes

    /** Kills all nodes, deletes their data, and starts the members with this launcher. */
    void reset(Path launcher, Optional<CrashTestCertificates> certificates) throws IOException, InterruptedException {
        closeAdmin();
        killAll();
        tls = certificates;
        for (Node node : members) {
            node.files().deleteData();
            node.install(launcher);
        }
        start();
    }

    /** Starts the members that are down, and returns at once. */
    void start() throws IOException {
        for (Node node : members) {
            if (!node.isStarted()) {
                start(node);
            }
        }
    }

    void start(Node node) throws IOException {
        start(node, List.of());
    }

    /** Starts a node with further options, which last until it ends. */
    void start(Node node, List<String> further) throws IOException {
        List<String> options = new ArrayList<>(further);
        if (setup.isCluster()) {
            String cluster = members.stream()
                    .map(member -> member.name() + "=" + member.address())
                    .collect(Collectors.joining(","));
            options.addAll(List.of("--node", node.name(), "--cluster", cluster));
        }
        tls.ifPresent(files -> options.addAll(files.serverOptions(setup.isCluster())));
        node.start(options, javaOptions.get());
    }

    /** Kills all nodes at once. */
    void killAll() throws InterruptedException {
        members.forEach(Node::destroy);
        for (Node node : members) {
            node.kill();
        }
    }

    /** Accepts in this round that a node ends because its disk has failed. It is then started again. */
    void allowEnding(Node node) {
        mayEnd.add(node);
    }

    /** Begins a round. */
    void begin(int round) throws IOException {
        watch();
        mayEnd.clear();
        note("round " + round);
    }

    /** Adds a line to the logs of all members. */
    void note(String line) throws IOException {
        for (Node node : members) {
            node.note(line);
        }
    }

    private void watch() throws IOException {
        for (Node node : members) {
            if (node.ending().isPresent()) {
                int status = node.ending().getAsInt();
                if (status != DISK_FAILED || !mayEnd.contains(node)) {
                    throw new IOException(node + " has ended by itself with status " + status);
                }
                start(node);
            }
        }
    }

    /** Returns a retrier that gives up when a node has ended by itself. */
    Retrier retrier() {
        return retrier;
    }

    // ------------------------------------------------------------------------------------------ connections

    String uri() {
        return uri(all.stream());
    }

    /** Returns a URI whose clients use only this node. */
    String uri(Node node) {
        return uri(Stream.of(node));
    }

    private String uri(Stream<Node> nodes) {
        return nodes.map(node -> "127.0.0.1:" + node.textPort()).collect(Collectors.joining(",", "claviger://", ""))
                + tls.map(CrashTestCertificates::query).orElse("");
    }

    boolean hasTls() {
        return tls.isPresent();
    }

    /** Adds an option such as {@code session-ttl=3s} to a URI of this server. */
    String withOption(String uri, String option) {
        return uri + (hasTls() ? "&" : "?") + option;
    }

    TextProtocolClient connectText(Node node) throws IOException {
        return new TextProtocolClient(node, tls);
    }

    LdlmClient connectLdlm(Node node) {
        LdlmClientBuilder builder =
                LdlmClient.builder("127.0.0.1:" + node.grpcPort()).retries(0);
        return tls.map(files -> builder.tls(files.forLdlm())).orElse(builder).connect();
    }

    /** Makes a call as the administrator. The connection stays until a call fails. */
    <T> T callAsAdmin(Function<RemoteAdmin, T> call) {
        if (admin == null) {
            admin = RemoteConfig.parse(uri()).connectAdmin();
        }
        try {
            return call.apply(admin);
        } catch (ClavigerException failed) {
            closeAdmin();
            throw failed;
        }
    }

    private void closeAdmin() {
        if (admin != null) {
            admin.close();
            admin = null;
        }
    }

    // ------------------------------------------------------------------------------------------ the leader

    /** Waits until a member leads, and returns it. */
    Node awaitLeader() throws IOException, InterruptedException {
        return setup.isCluster()
                ? retrier.get("a leader", () -> leader(callAsAdmin(RemoteAdmin::nodes)))
                : members.get(0);
    }

    /** Waits until the cluster has these members at their addresses, and all follow one leader. Returns the leader. */
    Node awaitAll() throws IOException, InterruptedException {
        if (!setup.isCluster()) {
            retrier.run("the server", () -> callAsAdmin(RemoteAdmin::status));
            return members.get(0);
        }
        return retrier.get("a leader of all nodes", () -> {
            List<NodeDetails> known = callAsAdmin(RemoteAdmin::nodes);
            if (known.size() != members.size() || !members.stream().allMatch(node -> takesPart(node, known))) {
                throw new IOException(known.toString());
            }
            return leader(known);
        });
    }

    /** Returns whether a node leads or follows, at its present address. */
    static boolean takesPart(Node node, List<NodeDetails> known) {
        return known.stream()
                .filter(row -> row.name().equals(node.name()) && row.address().equals(node.address()))
                .anyMatch(row -> row.state().startsWith("leads") || row.state().startsWith("follows"));
    }

    private Node leader(List<NodeDetails> known) throws IOException {
        List<String> leading = known.stream()
                .filter(row -> row.state().startsWith("leads"))
                .map(NodeDetails::name)
                .toList();
        return members.stream()
                .filter(node -> leading.equals(List.of(node.name())))
                .findAny()
                .orElseThrow(() -> new IOException(known.toString()));
    }
}
