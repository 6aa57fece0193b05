package io.claviger.cli.table;

import io.claviger.cli.command.CommandHelp;
import io.claviger.cli.options.Converters;
import io.claviger.cli.options.Heading;
import io.claviger.cli.options.Option;
import java.util.Optional;

/** The options of every command for DynamoDB tables. */
@Heading(CommandHelp.CONNECTION)
final class TableServiceOptions {
    @Option(
            name = "--region",
            label = "REGION",
            converter = Converters.Word.class,
            description = "the AWS region, such as eu-west-1 (default: that of your AWS settings)")
    Optional<String> region = Optional.empty();

    @Option(
            name = "--endpoint-url",
            label = "URL",
            converter = Converters.Word.class,
            description = "the address of DynamoDB (default: that of the region)")
    Optional<String> endpointUrl = Optional.empty();
}
