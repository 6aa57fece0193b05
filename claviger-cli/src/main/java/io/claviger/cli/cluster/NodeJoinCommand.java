package io.claviger.cli.cluster;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.output.TerminalText;
import io.claviger.client.NodeDetails;
import io.claviger.client.RemoteAdmin;
import java.util.List;

/** Base class of the commands that add a node. They print its progress on standard error. */
abstract class NodeJoinCommand extends MembershipChangeCommand {
    /** The last line of progress; empty before the first one. */
    private String printed = "";

    NodeJoinCommand(CliContext context) {
        super(context);
    }

    /** See {@link RemoteAdmin#letIn}. */
    final List<NodeDetails> letIn(RemoteAdmin admin, String node, String address) {
        return admin.letIn(node, address, progress -> print(TerminalText.of("node " + node + " " + progress)));
    }

    private void print(String line) {
        if (printed.isEmpty()) {
            printError("the change continues if you interrupt this command. To stop it, run: claviger cluster cancel"
                    + serverOption());
        }
        if (!line.equals(printed)) {
            printed = line;
            printError(line);
        }
    }
}
