package io.claviger.cli.serve;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandLineOnly;
import io.claviger.cli.options.CommandSpecFactory;
import io.claviger.cli.options.ConfigFileReader;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionSources;
import io.claviger.cli.options.OptionSources.SourcedValue;
import io.claviger.cli.options.YamlFileLocator;
import io.claviger.cli.output.TerminalText;
import io.claviger.internal.text.BooleanParser;
import io.claviger.internal.text.FilePathParser;
import io.claviger.internal.text.ShellWords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The option {@code --config} of {@code backup} and {@code restore}. Without it, a server's configuration is not
 * used, because the command may be meant for a second server on this host.
 */
@CommandLineOnly
final class ServerFileOption {
    @Option(
            name = "--config",
            label = "FILE",
            description = "use the data directory of the server with this configuration")
    Optional<Path> file = Optional.empty();

    /**
     * Returns the data directory that a server's configuration names; empty if it names none.
     *
     * @throws BadOptionException if the file is not the configuration of a server with a data directory
     */
    static Optional<Path> directoryIn(Path file, CliContext context) {
        List<String> keys = OptionSources.inFile(CommandSpecFactory.ofFields(new ServeCommand(context))).stream()
                .map(OptionSources::key)
                .toList();
        Map<String, SourcedValue> values = ConfigFileReader.read(file.toString(), keys);
        SourcedValue inMemory = values.get("volatile");
        if (inMemory != null && BooleanParser.find(inMemory.text()).orElse(false)) {
            throw bad(inMemory, "a volatile server has no data directory. Remove this line to keep its data on disk");
        }
        SourcedValue directory = values.get("data-dir");
        if (directory == null) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    new FilePathParser(context.environment()).dataDirectory(directory.text(), directory.folder()));
        } catch (IllegalArgumentException wrong) {
            throw bad(directory, "data-dir " + wrong.getMessage());
        }
    }

    private static BadOptionException bad(SourcedValue value, String problem) {
        return new BadOptionException(TerminalText.of("configuration file " + value.source() + ": " + problem));
    }

    /** @throws BadOptionException if a configuration on this host names another directory than the default one */
    static void checkDefault(Path usual, CliContext context) {
        List<String> names = new ArrayList<>();
        names.add(context.environment().getOrDefault(OptionSources.CONFIG_VARIABLE, ""));
        YamlFileLocator.existing(context.folders(), ServeCommand.FILE).forEach(found -> names.add(found.toString()));
        Optional<String> conflict = names.stream()
                .filter(name -> !name.isEmpty())
                .flatMap(name -> conflict(name, usual, context).stream())
                .findFirst();
        if (conflict.isPresent()) {
            throw new BadOptionException(conflict.get());
        }
    }

    private static Optional<String> conflict(String name, Path usual, CliContext context) {
        try {
            Path file = new FilePathParser(context.environment()).file(name);
            return directoryIn(file, context)
                    .filter(configured -> !isSame(configured, usual))
                    .map(configured ->
                            file + " names the data directory " + configured + ", but the default is " + usual
                                    + ". For that server, add --config " + ShellWords.word(file.toString())
                                    + ". For another one, add --data-dir " + ShellWords.word(usual.toString()));
        } catch (BadOptionException | IllegalArgumentException unusable) {
            // The command does not need this file, which may belong to another user.
            return Optional.empty();
        }
    }

    private static boolean isSame(Path one, Path other) {
        try {
            return Files.isSameFile(one, other);
        } catch (IOException missing) {
            // Before a restore, only the parents exist.
            Path parent = one.getParent();
            Path otherParent = other.getParent();
            return one.normalize().equals(other.normalize())
                    || (parent != null
                            && otherParent != null
                            && one.endsWith(other.getFileName())
                            && isSame(parent, otherParent));
        }
    }
}
