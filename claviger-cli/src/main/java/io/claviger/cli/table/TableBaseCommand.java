package io.claviger.cli.table;

import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.DynamoLibrary;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.TerminalText;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.DynamoTables;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Optional;

/** Base class of the {@code claviger table} commands. Connects to DynamoDB. */
abstract class TableBaseCommand extends CliCommand {
    /** The help pages of the commands share this line and the next one. */
    static final String CREDENTIALS = "The AWS credentials come from the usual places: variables, profile or role.";

    static final String EXIT_STATUS = "Exit status: 0 done, 1 refused or no such table, 125 no response from DynamoDB.";

    @OptionGroup
    private final DynamoEndpointOptions service = new DynamoEndpointOptions();

    TableBaseCommand(CliContext context) {
        super(context);
    }

    /** Connects to the DynamoDB that the options name. <b>Blocks</b> for some seconds at most. */
    final DynamoTables tables() {
        DynamoTables.Builder builder =
                DynamoTables.builder().warnings(line -> printError("WARNING: " + TerminalText.of(line)));
        service.region.ifPresent(region -> region(builder, region));
        service.endpointUrl.ifPresent(url -> endpoint(builder, url));
        DynamoLibrary.disableLogs();
        return builder.open();
    }

    private static void region(DynamoTables.Builder builder, String region) {
        try {
            builder.region(region);
        } catch (IllegalArgumentException e) {
            throw new BadOptionException("--region", "'" + region + "' is not an AWS region such as eu-west-1");
        }
    }

    private static void endpoint(DynamoTables.Builder builder, String url) {
        try {
            builder.endpoint(new URI(url));
        } catch (URISyntaxException | IllegalArgumentException e) {
            throw new BadOptionException(
                    "--endpoint-url", "'" + url + "' is not an address such as http://127.0.0.1:8000");
        }
    }

    static String word(DynamoLayout layout) {
        return layout.name().toLowerCase(Locale.ROOT);
    }

    /** Checks the name of a table. */
    static void checkName(String name) {
        if (!DynamoTables.isName(name)) {
            throw new BadOptionException(
                    "'" + name + "' is not a table name. It has 3 to 255 letters, digits, '_', '-' and '.'");
        }
    }

    /** Returns the name of the layout, or a hyphen if there is none. */
    static String shown(Optional<DynamoLayout> layout) {
        return layout.map(TableBaseCommand::word).orElse("-");
    }
}
