package io.claviger.cli.table;

import io.claviger.cli.command.CommandHelp;
import io.claviger.cli.options.HelpHeading;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionConverters;
import java.util.Optional;

/** The options of every command for DynamoDB tables. */
@HelpHeading(CommandHelp.CONNECTION)
final class DynamoEndpointOptions {
    @Option(
            name = "--region",
            label = "REGION",
            converter = OptionConverters.TrimmingConverter.class,
            description = "the AWS region, such as eu-west-1 (default: that of your AWS settings)")
    Optional<String> region = Optional.empty();

    @Option(
            name = "--endpoint-url",
            label = "URL",
            converter = OptionConverters.TrimmingConverter.class,
            description = "the address of DynamoDB (default: that of the region)")
    Optional<String> endpointUrl = Optional.empty();
}
