package io.claviger.cli.cluster;

import com.google.gson.JsonObject;
import io.claviger.UnavailableException;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.options.Command;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.Json;
import io.claviger.cli.output.Table;
import io.claviger.cli.output.Table.Align;
import io.claviger.cli.output.Table.Column;
import io.claviger.client.NodeDetails;
import io.claviger.client.RemoteAdmin;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** {@code claviger cluster status}: shows the nodes of a cluster. */
@Command(
        name = "status",
        header = {"Show the nodes of the cluster, their versions, and which one is the leader.", ""},
        usage = "claviger cluster status [options]",
        description =
                "Without a leader, it shows the nodes as a running one sees them, says why, and ends with status 125.")
final class ClusterStatusCommand extends ClusterAdminCommand {
    private static final List<Column> COLUMNS = Stream.of("NODE", "ADDRESS", "STATE", "VERSION")
            .map(title -> new Column(title, Align.LEFT))
            .toList();

    @OptionGroup
    private final JsonOption format = new JsonOption();

    ClusterStatusCommand(CliContext context) {
        super(context, FAILED);
    }

    @Override
    int run(RemoteAdmin admin) {
        List<NodeDetails> nodes = admin.nodeDetails();
        boolean hasOldLeader = nodes.stream().allMatch(node -> node.version().isEmpty());
        print(hasOldLeader ? withVersionOfLeader(nodes, admin.status().version()) : nodes);
        if (nodes.stream().anyMatch(NodeDetails::differs)) {
            complain("the states of the nodes differ. Run claviger cluster check, and see recovery.md in the manual");
        }
        return 0;
    }

    /** Completes the list of a leader of 0.1.0, which knows only its own version. */
    private static List<NodeDetails> withVersionOfLeader(List<NodeDetails> nodes, String version) {
        return nodes.stream()
                .map(node -> node.state().startsWith("leads")
                        ? new NodeDetails(
                                node.name(),
                                node.address(),
                                node.state(),
                                Optional.of(version),
                                Optional.empty(),
                                false)
                        : node)
                .toList();
    }

    @Override
    void showWithoutLeader(UnavailableException failed) {
        print(RemoteAdmin.nodeDetailsOf(failed));
    }

    private void print(List<NodeDetails> nodes) {
        if (format.json) {
            Json.printList(out(), "nodes", each -> nodes.forEach(node -> each.accept(json(node))));
            return;
        }
        Table table = new Table(COLUMNS, columns());
        for (NodeDetails node : nodes) {
            String version = node.version().orElse("-")
                    + node.commit().map(commit -> " (" + commit + ")").orElse("");
            table.add(out(), List.of(node.name(), node.address(), node.state(), version));
        }
        table.finish(out());
    }

    private static JsonObject json(NodeDetails node) {
        JsonObject row = new JsonObject();
        row.addProperty("name", node.name());
        row.addProperty("address", node.address());
        row.addProperty("state", node.state());
        row.addProperty("version", node.version().orElse(null));
        row.addProperty("commit", node.commit().orElse(null));
        row.addProperty("differs", node.differs());
        return row;
    }
}
