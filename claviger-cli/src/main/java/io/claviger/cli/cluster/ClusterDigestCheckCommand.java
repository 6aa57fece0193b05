package io.claviger.cli.cluster;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.TablePrinter.Align;
import io.claviger.cli.output.TablePrinter.Column;
import io.claviger.cli.output.TerminalText;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.StateComparison;
import io.claviger.client.StateComparison.Verdict;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** {@code claviger cluster check}: compares the states of the nodes. */
@CommandDefinition(
        name = "check",
        header = {"Check that all nodes have the same locks, sessions and records.", ""},
        usage = "claviger cluster check [options]",
        description =
                "Each node computes a digest of its stored state after the same log entry, while clients continue."
                        + " The status is 0 if all are equal, 1 if they differ, 3 if a node could not be compared, and 125"
                        + " without a leader.")
final class ClusterDigestCheckCommand extends ClusterAdminCommand {
    private static final int DIFFERENT = 1;
    private static final int UNKNOWN = 3;
    private static final int SHOWN_DIGITS = 16;
    private static final List<Column> COLUMNS =
            List.of(new Column("NODE", Align.LEFT), new Column("DIGEST", Align.LEFT), new Column("RESULT", Align.LEFT));

    @OptionGroup
    private final JsonOption format = new JsonOption();

    ClusterDigestCheckCommand(CliContext context) {
        super(context, UNKNOWN);
    }

    @Override
    int run(RemoteAdmin admin) {
        StateComparison found = admin.compareStates();
        if (format.json) {
            JsonPrinter.print(out(), json(found));
        } else {
            print(found);
        }
        return switch (found.verdict()) {
            case EQUAL -> 0;
            case DIFFERENT -> DIFFERENT;
            case UNKNOWN -> UNKNOWN;
        };
    }

    private void print(StateComparison found) {
        TablePrinter table = new TablePrinter(COLUMNS, columns());
        for (StateComparison.Node node : found.nodes()) {
            String digest = node.digest()
                    .map(all -> all.substring(0, Math.min(all.length(), SHOWN_DIGITS)))
                    .orElse("-");
            String result = word(node.verdict()) + (node.reason().isEmpty() ? "" : ": " + node.reason());
            table.add(out(), List.of(node.name(), digest, result));
        }
        table.finish(out());
        out().println(TerminalText.of(summary(found)));
    }

    private static String summary(StateComparison found) {
        String names = found.nodes().stream()
                .filter(node -> node.verdict() == found.verdict())
                .map(node -> "node " + node.name())
                .collect(Collectors.joining(" and "));
        return switch (found.verdict()) {
            case EQUAL ->
                "All " + found.nodes().size() + " nodes have the same state after entry " + found.index() + ".";
            case DIFFERENT ->
                "The states differ after entry " + found.index() + ": the digest of " + names
                        + " is not that of a majority. Either side can be damaged. See recovery.md in the manual.";
            case UNKNOWN -> "The check is incomplete: " + names + " could not be compared.";
        };
    }

    private static JsonObject json(StateComparison found) {
        JsonArray nodes = new JsonArray();
        for (StateComparison.Node node : found.nodes()) {
            JsonObject row = new JsonObject();
            row.addProperty("name", node.name());
            row.addProperty("result", word(node.verdict()));
            row.addProperty("digest", node.digest().orElse(null));
            row.addProperty("reason", node.reason().isEmpty() ? null : node.reason());
            nodes.add(row);
        }
        JsonObject document = new JsonObject();
        document.addProperty("result", word(found.verdict()));
        document.addProperty("index", found.index());
        document.add("nodes", nodes);
        return document;
    }

    private static String word(Verdict verdict) {
        return verdict.name().toLowerCase(Locale.ROOT);
    }
}
