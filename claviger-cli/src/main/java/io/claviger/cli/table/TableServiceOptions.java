package io.claviger.cli.table;

import io.claviger.cli.command.CommandHelp;
import io.claviger.cli.options.Converters;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The options of every command for DynamoDB tables. */
@Command(optionListHeading = CommandHelp.CONNECTION)
final class TableServiceOptions {
    @Option(
            names = "--region",
            paramLabel = "REGION",
            converter = Converters.Word.class,
            description = "the AWS region, such as eu-west-1 (default: that of your AWS settings)")
    Optional<String> region = Optional.empty();

    @Option(
            names = "--endpoint-url",
            paramLabel = "URL",
            converter = Converters.Word.class,
            description = "the address of DynamoDB (default: that of the region)")
    Optional<String> endpointUrl = Optional.empty();
}
