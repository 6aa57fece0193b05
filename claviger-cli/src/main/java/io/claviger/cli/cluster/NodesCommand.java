package io.claviger.cli.cluster;

import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.UnavailableException;
import io.claviger.cli.command.AdminCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ClientOpener;
import io.claviger.cli.command.ExitCodes;
import io.claviger.cli.output.Table;
import io.claviger.cli.output.Table.Align;
import io.claviger.cli.output.Table.Column;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.Node;
import io.claviger.internal.ConnectFailure;
import io.claviger.internal.Denial;
import io.claviger.internal.Reasons;
import java.util.List;
import java.util.stream.Collectors;

/** The common part of the commands that print the nodes of a cluster. */
abstract class NodesCommand extends AdminCommand {
    private static final int FAILED = 1;
    private static final List<Column> COLUMNS =
            List.of(new Column("NODE", Align.LEFT), new Column("ADDRESS", Align.LEFT), new Column("STATE", Align.LEFT));

    NodesCommand(CliContext context) {
        super(context);
    }

    /** Does the work of the command, and returns the nodes after it. */
    abstract List<Node> nodes(RemoteAdmin admin);

    @Override
    protected int run() {
        refuseDatabase("PostgreSQL manages its own standbys. See the database with claviger status");
        try (RemoteAdmin admin = open()) {
            print(nodes(admin));
            return 0;
        } catch (RejectedException refused) {
            complain(String.valueOf(refused.getMessage()));
            return Reasons.has(refused, Denial.ROLE) ? ExitCodes.NO_SERVER : FAILED;
        } catch (UnavailableException failed) {
            List<Node> seen = RemoteAdmin.nodesOf(failed);
            if (!seen.isEmpty()) {
                print(seen);
            } else if (ConnectFailure.of(failed) == ConnectFailure.CONNECTION_REFUSED) {
                throw new UnavailableException("no node runs at " + servers()
                        + ". Start the nodes with their --node and --cluster, or name another one in --url");
            }
            throw failed;
        }
    }

    private String servers() {
        return ClientOpener.config(place()).servers().stream()
                .map(ServerAddress::toString)
                .collect(Collectors.joining(", "));
    }

    private void print(List<Node> nodes) {
        Table table = new Table(COLUMNS, columns());
        for (Node node : nodes) {
            table.add(out(), List.of(node.name(), node.address(), node.state()));
        }
        table.finish(out());
    }
}
