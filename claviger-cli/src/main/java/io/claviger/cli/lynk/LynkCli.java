package io.claviger.cli.lynk;

import io.claviger.ClavigerException;
import io.claviger.cli.argparse.UsageException;
import io.claviger.cli.lynk.LynkArgumentParser.Invocation;
import io.claviger.cli.process.OneLineEscaper;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.DynamoTables;
import io.claviger.dynamodb.TableCreation;
import io.claviger.dynamodb.TableEntry;
import io.claviger.dynamodb.TableOptions;
import java.io.PrintStream;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * {@code lynk}: creates, lists and deletes DynamoDB tables for locks. Region, credentials and endpoint come from the
 * AWS environment, as in the original.
 *
 * <table>
 *   <caption>Exit status</caption>
 *   <tr><td>0<td>done, or there was nothing to do
 *   <tr><td>1<td>an error of AWS, in one line on standard error
 *   <tr><td>2<td>wrong usage
 * </table>
 *
 * <p>Differences from the original:
 *
 * <ul>
 *   <li>It lists all tables and not only the first page.
 *   <li>It adds the missing tag to a table that exists.
 *   <li>It creates tables that are billed by the request.
 *   <li>Without a sub-command, it prints its usage.
 * </ul>
 */
public final class LynkCli {
    private static final int FAILED = 1;

    /** Connects to DynamoDB. Tests use their own implementation. */
    interface DynamoConnector {
        /**
         * Opens the connection. <b>Blocks</b> for some seconds at most.
         *
         * @throws ClavigerException if the region or the credentials are missing
         */
        DynamoTables open();
    }

    private final DynamoConnector connector;
    private final PrintStream out;
    private final PrintStream err;

    LynkCli(DynamoConnector connector, PrintStream out, PrintStream err) {
        this.connector = connector;
        this.out = out;
        this.err = err;
    }

    /** Runs the command and returns the exit status. <b>Blocks</b> until the command is done. */
    public static int run(String... args) {
        DynamoConnector connector = () -> DynamoTables.builder()
                .warnings(line -> System.err.println("lynk: WARNING: " + OneLineEscaper.of(line)))
                .open();
        return new LynkCli(connector, System.out, System.err).execute(args);
    }

    int execute(String... args) {
        Invocation invocation;
        try {
            invocation = LynkArgumentParser.parse(args);
        } catch (UsageException usage) {
            return usage.report(out, err);
        }
        try (DynamoTables tables = connector.open()) {
            perform(invocation, tables);
            return 0;
        } catch (ClavigerException | IllegalArgumentException e) {
            out.flush();
            printError(String.valueOf(e.getMessage()));
            return FAILED;
        }
    }

    private void printError(String line) {
        err.println("lynk: " + OneLineEscaper.of(line));
    }

    private void perform(Invocation invocation, DynamoTables tables) {
        switch (invocation.verb()) {
            case CREATE_TABLE -> create(invocation.table(), tables);
            case DELETE_TABLE -> delete(invocation.table(), tables);
            case LIST_TABLES -> list(tables);
        }
        out.flush();
    }

    private void create(String table, DynamoTables tables) {
        TableOptions options = TableOptions.of(DynamoLayout.LYNK);
        if (!tables.exists(table)) {
            printLine("Creating table " + table);
            TableCreation outcome = tables.create(table, options);
            printLine("Created");
            printOutcome(outcome);
            return;
        }
        printLine("Table " + table + " already exists.");
        try {
            printOutcome(tables.create(table, options));
        } catch (ClavigerException e) {
            // For the original, it is enough that the table exists. So this failure does not change the exit status.
            printError(String.valueOf(e.getMessage()));
        }
    }

    private void printOutcome(TableCreation outcome) {
        switch (outcome) {
            case TableCreation.Created(var shortcomings) -> shortcomings.forEach(this::printError);
            case TableCreation.Existed existed -> existed.shortcomings().forEach(this::printError);
            case TableCreation.Unfit(var reason) -> printError(reason + "; it was left as it is");
        }
    }

    private void delete(String table, DynamoTables tables) {
        if (!tables.exists(table)) {
            printLine("Table " + table + " does not exist.");
            return;
        }
        printLine("Deleting table " + table);
        tables.delete(table);
        printLine("Deleted");
    }

    private void list(DynamoTables tables) {
        AtomicInteger unread = new AtomicInteger();
        tables.forEach(table -> {
            if (table.lynk()) {
                printLine(table.name());
            } else if (table.tags() != TableEntry.Tags.READ) {
                unread.incrementAndGet();
            }
        });
        if (unread.get() > 0) {
            printError(
                    "the tags of " + unread + (unread.get() == 1 ? " table" : " tables")
                            + " could not be read, for want of the permissions dynamodb:DescribeTable and "
                            + "dynamodb:ListTagsOfResource or since this service has none; lock tables among them are missing here");
        }
    }

    private void printLine(String line) {
        out.println(line);
        // The user must see the line before a long request starts.
        out.flush();
    }
}
