package io.claviger.cli.command;

import io.claviger.cli.options.Option;

/** The option {@code --json}. */
public final class JsonOption {
    @Option(name = "--json", description = "print one JSON document")
    public boolean json;
}
