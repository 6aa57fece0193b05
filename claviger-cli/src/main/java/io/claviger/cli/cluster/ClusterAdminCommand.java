package io.claviger.cli.cluster;

import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.UnavailableException;
import io.claviger.cli.command.AdminCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ExitCodes;
import io.claviger.cli.command.ServerBackend;
import io.claviger.client.RemoteAdmin;
import io.claviger.internal.failure.AccessDenialReason;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.internal.failure.Reasons;
import java.util.stream.Collectors;

/** Base class of the commands for a cluster. Opens the connection and handles its failures. */
abstract class ClusterAdminCommand extends AdminCommand {
    static final int FAILED = 1;

    private final int refusedStatus;

    /** Creates a command that ends with {@code refusedStatus} if the cluster refuses its request. */
    ClusterAdminCommand(CliContext context, int refusedStatus) {
        super(context);
        this.refusedStatus = refusedStatus;
    }

    /** Does the work of the command. Returns the exit status. */
    abstract int run(RemoteAdmin admin);

    /** Shows the nodes as a node without a leader has reported them. */
    void showWithoutLeader(UnavailableException failed) {}

    @Override
    protected int run() {
        refuseDatabase("A database manages its own replication. See its state with claviger status");
        try (RemoteAdmin admin = open()) {
            return run(admin);
        } catch (RejectedException refused) {
            printError(refused.getMessage() + context.hintFor(refused));
            return Reasons.has(refused, AccessDenialReason.ROLE) ? ExitCodes.NO_SERVER : refusedStatus;
        } catch (UnavailableException failed) {
            if (!RemoteAdmin.nodesOf(failed).isEmpty()) {
                showWithoutLeader(failed);
            } else if (ConnectFailure.of(failed) == ConnectFailure.CONNECTION_REFUSED
                    && backend() instanceof ServerBackend nodes) {
                throw new UnavailableException("no node runs at " + servers(nodes)
                        + ". Start the nodes with their --node and --cluster, or name another one in --url");
            }
            throw failed;
        }
    }

    private String servers(ServerBackend nodes) {
        return nodes.config(connectionSettings()).servers().stream()
                .map(ServerAddress::toString)
                .collect(Collectors.joining(", "));
    }
}
