package io.claviger.cli.command;

import picocli.CommandLine.Option;

/** The option {@code --json}. */
public final class JsonOption {
    @Option(names = "--json", arity = "1", description = "print one JSON document")
    public boolean json;
}
