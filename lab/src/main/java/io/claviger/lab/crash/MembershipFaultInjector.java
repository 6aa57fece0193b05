package io.claviger.lab.crash;

import io.claviger.client.NodeDetails;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Changes the members and the leader of a cluster, as the manual describes. Each method returns a description. */
final class MembershipFaultInjector {
    private static final int MIN_NODES = 3;

    /** About as long as a transfer of the leadership takes under load. */
    private static final int TRANSFER_MILLIS = 300;

    private MembershipFaultInjector() {}

    static String replaceDisk(FaultRound round) throws IOException, InterruptedException {
        Node node = round.victim();
        round.kill(node);
        node.files().deleteData();
        return "kill -9 of " + node + ", let in with an empty data directory" + letIn(round, node, true);
    }

    /** Moves the leadership. In some rounds, the former or the next leader crashes meanwhile. */
    static String lead(FaultRound round) throws IOException, InterruptedException {
        ClusterUnderTest server = round.server();
        Node former = server.awaitAll();
        List<Node> others =
                server.members().stream().filter(node -> !node.equals(former)).toList();
        Node next = others.get(round.random().nextInt(others.size()));
        String interruption = "";
        if (round.random().nextBoolean()) {
            Node victim = round.random().nextBoolean() ? former : next;
            CompletableFuture<Void> transfer = inBackground(server, admin -> admin.lead(next.name()));
            Thread.sleep(round.random().nextInt(TRANSFER_MILLIS));
            round.kill(victim);
            server.start();
            round.retrier().await("the end of an interrupted change of the leader", transfer::isDone);
            interruption = " after kill -9 of " + victim + " during the first attempt";
        }
        round.makeLeader(next);
        return "moved the leadership from " + former + " to " + next + interruption;
    }

    private static CompletableFuture<Void> inBackground(ClusterUnderTest server, Consumer<RemoteAdmin> change) {
        return CompletableFuture.runAsync(
                () -> {
                    try (RemoteAdmin admin = RemoteConfig.parse(server.uri()).connectAdmin()) {
                        change.accept(admin);
                    }
                },
                task -> new Thread(task, "change of the cluster").start());
    }

    /** Adds a node and removes another one, in either order. */
    static String exchange(FaultRound round) throws IOException, InterruptedException {
        int size = round.server().members().size();
        if (size == CrashRunSetup.MAX_NODES
                || (size > MIN_NODES && round.random().nextBoolean())) {
            return remove(round) + ", " + add(round);
        }
        return add(round) + ", " + remove(round);
    }

    private static String add(FaultRound round) throws IOException, InterruptedException {
        Node node = round.server().addSpareNode();
        node.install(round.server().setup().program());
        return "added " + node + letIn(round, node, false);
    }

    private static String remove(FaultRound round) throws IOException, InterruptedException {
        ClusterUnderTest server = round.server();
        server.awaitAll();
        Node node = round.victim();
        if (round.random().nextBoolean()) {
            round.kill(node);
        }
        round.retrier().run("the removal of " + node, () -> {
            if (server.callAsAdmin(RemoteAdmin::nodes).stream()
                    .anyMatch(row -> row.name().equals(node.name()))) {
                round.burstRequests();
                server.callAsAdmin(admin -> admin.remove(node.name()));
            }
        });
        String state = node.isStarted() ? " while it ran" : " while it was down";
        server.retire(node);
        return "removed " + node + state;
    }

    /** Starts a node with an empty directory, and makes it a member. In some rounds, the leader fails meanwhile. */
    private static String letIn(FaultRound round, Node node, boolean isKnown) throws IOException, InterruptedException {
        ClusterUnderTest server = round.server();
        server.start(node);
        String interruption = "";
        if (server.setup().diskLibrary().isPresent() && round.random().nextBoolean()) {
            interruption = interruptLetIn(round, node, isKnown);
        }
        round.retrier().run(node + " as a member", () -> {
            List<NodeDetails> known = server.callAsAdmin(RemoteAdmin::nodes);
            if (!ClusterUnderTest.takesPart(node, known)) {
                round.burstRequests();
                server.callAsAdmin(admin -> admin.letIn(node.name(), address(node, isKnown, known)));
            }
        });
        return interruption;
    }

    /** Returns the address for {@code cluster add}, or none for {@code cluster replace} if the cluster knows the right one. */
    private static String address(Node node, boolean isKnown, List<NodeDetails> known) {
        return isKnown && known.stream().anyMatch(row -> row.address().equals(node.address())) ? "" : node.address();
    }

    private static String interruptLetIn(FaultRound round, Node node, boolean isKnown)
            throws IOException, InterruptedException {
        ClusterUnderTest server = round.server();
        Node leader = server.awaitLeader();
        round.dropLog(leader);
        round.retrier()
                .run("the start of " + node, () -> server.connectText(node).close());
        SnapshotFaultInjector.SnapshotStep.CREATE.hold(node);
        CompletableFuture<Void> change =
                inBackground(server, admin -> admin.letIn(node.name(), address(node, isKnown, admin.nodes())));
        boolean isHeld = round.retrier()
                        .tryAwait(20_000, () -> change.isDone() || node.disk().hasCaught())
                && !change.isDone();
        if (isHeld) {
            round.kill(leader);
            server.start();
        }
        node.disk().repair();
        round.retrier().await("the end of an interrupted change of the members", change::isDone);
        return isHeld ? " after kill -9 of the leader during its download" : "";
    }

    /** Gives one node another address, or all at once. */
    static String move(FaultRound round) throws IOException, InterruptedException {
        ClusterUnderTest server = round.server();
        List<Node> nodes = round.random().nextInt(4) == 0 ? server.members() : List.of(round.victim());
        for (Node node : nodes) {
            round.burstRequests();
            node.terminate();
            server.move(node);
        }
        server.start();
        return "new addresses for " + nodes;
    }
}
