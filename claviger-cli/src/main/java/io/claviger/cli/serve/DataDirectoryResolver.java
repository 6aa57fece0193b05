package io.claviger.cli.serve;

import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.FileOptionResolver;
import io.claviger.cli.options.OptionSources;
import io.claviger.internal.text.FilePathParser;
import io.claviger.internal.text.StrayCharacters;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/** Finds the directory in which a server keeps its state. */
final class DataDirectoryResolver {
    private static final String IN_HOME = "/.local/state/claviger";
    private static final String XDG = "XDG_STATE_HOME";

    private DataDirectoryResolver() {}

    /**
     * Returns the directory that a command's {@code --data-dir} names, or else the default one. It reads the option's
     * text, because a data directory has stricter rules than other files.
     *
     * @throws BadOptionException if it is in doubt which directory is meant
     */
    static Path of(CommandSpec command, Map<String, String> environment) {
        OptionSources sources = (OptionSources) command.defaultValueProvider();
        Optional<String> text = sources.textOf(command.findOption(FileOptionResolver.DATA_DIRECTORY));
        if (text.isEmpty()) {
            return defaultDirectory(environment);
        }
        try {
            return new FilePathParser(environment).dataDirectory(text.get(), FilePathParser.WORKING_DIRECTORY);
        } catch (IllegalArgumentException wrong) {
            throw new BadOptionException(FileOptionResolver.DATA_DIRECTORY, String.valueOf(wrong.getMessage()));
        }
    }

    /**
     * Returns the default directory. The XDG Base Directory Specification defines it for data that must survive
     * restarts.
     */
    static Path defaultDirectory(Map<String, String> environment) {
        FilePathParser names = new FilePathParser(environment);
        String state = environment.getOrDefault(XDG, "");
        // The specification requires that a relative path is ignored.
        if (StrayCharacters.remove(state).startsWith("/")) {
            try {
                return names.dataDirectory(state, FilePathParser.WORKING_DIRECTORY)
                        .resolve("claviger");
            } catch (IllegalArgumentException wrong) {
                throw new BadOptionException("environment variable " + XDG + ": " + wrong.getMessage());
            }
        }
        try {
            return names.defaultInHome(IN_HOME);
        } catch (IllegalArgumentException wrong) {
            throw new BadOptionException("the default data directory " + wrong.getMessage()
                    + ". To choose a directory: " + FileOptionResolver.DATA_DIRECTORY + " DIR");
        }
    }
}
