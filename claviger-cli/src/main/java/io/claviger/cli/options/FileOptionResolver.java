package io.claviger.cli.options;

import io.claviger.internal.text.BooleanParser;
import io.claviger.internal.text.FilePathParser;
import io.claviger.internal.text.StrayCharacters;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Turns the values of the options that name files into absolute paths. */
public final class FileOptionResolver {
    /** The value of an option that stands for no port or no file. */
    public static final String OFF = "off";

    /** The server creates this directory if it is missing, and must find the same one from any working directory. */
    public static final String DATA_DIRECTORY = "--data-dir";

    /** The server creates this file, so only its directory must exist. */
    private static final String SOCKET = "--ipc-socket";

    private final FilePathParser names;

    FileOptionResolver(Map<String, String> environment) {
        this.names = new FilePathParser(environment);
    }

    /** Returns whether a text stands for no port or no file. 0 is a port, and a single letter is a file. */
    public static boolean isOff(String text) {
        return StrayCharacters.remove(text).length() > 1
                && !BooleanParser.find(text).orElse(true);
    }

    static boolean isFile(OptionSpec option) {
        return List.of(option.typeInfo().getAuxiliaryTypes()).contains(Path.class);
    }

    /**
     * Returns the absolute path that an option names.
     *
     * @param folder the start of a relative name
     * @throws BadOptionException if the text is not a file name
     */
    String absolute(OptionSpec option, String text, Path folder) {
        if (text.equals(OFF) || (option.longestName().equals(SOCKET) && isOff(text))) {
            return OFF;
        }
        try {
            Path file = option.longestName().equals(DATA_DIRECTORY)
                    ? names.dataDirectory(text, folder)
                    : names.file(text, folder);
            return file.toAbsolutePath().toString();
        } catch (IllegalArgumentException wrong) {
            throw new BadOptionException(option.longestName(), problem(option, wrong));
        }
    }

    /** Returns why the value of an option is wrong. That of a password file is not repeated. */
    static String problem(ArgSpec argument, Exception wrong) {
        boolean isPasswordFile =
                argument instanceof OptionSpec option && option.longestName().equals("--password-file");
        return isPasswordFile ? FilePathParser.BAD_PASSWORD_FILE : String.valueOf(wrong.getMessage());
    }

    /**
     * Returns the start of a relative name in the file of {@code --config}. It is the working directory if the name is
     * found only there, and otherwise the directory of that file.
     */
    static Path startInServerFile(OptionSpec option, String text, Path folder) {
        if (option.longestName().equals(DATA_DIRECTORY)) {
            return folder;
        }
        try {
            Path needed = option.longestName().equals(SOCKET) ? Path.of(text).resolveSibling("") : Path.of(text);
            return Files.notExists(folder.resolve(needed), LinkOption.NOFOLLOW_LINKS) && Files.exists(needed)
                    ? FilePathParser.WORKING_DIRECTORY
                    : folder;
        } catch (InvalidPathException wrong) {
            // Reading the name refuses it.
            return folder;
        }
    }
}
