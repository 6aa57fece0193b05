package io.claviger.internal.text;

import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Parses the paths of files and directories that users type. A leading {@code ~}, {@code $HOME} or <code>${HOME}</code>
 * stands for the home directory. Any other placeholder is refused, unless a file really has that name.
 */
public final class FilePathParser {
    /** The base of names that are relative to the working directory. They stay relative. */
    public static final Path WORKING_DIRECTORY = Path.of("");

    /** Replaces the message of this parser for a password file, because that message quotes the value. */
    public static final String BAD_PASSWORD_FILE = "is not a file name, or has a placeholder that Claviger does not"
            + " expand. Write an absolute path. " + SecretMasker.MAY_BE_PASSWORD;

    private static final List<String> HOME_PREFIXES = List.of("~", "$HOME", "${HOME}");
    private static final int MAX_CHARACTERS = 4_096;

    private final String homeVariable;
    private final String accountHome;

    /** Creates a parser that takes the home directory from {@code HOME}, or else from the user's account. */
    public FilePathParser(Map<String, String> environment) {
        this(environment.getOrDefault("HOME", ""), System.getProperty("user.home", ""));
    }

    FilePathParser(String homeVariable, String accountHome) {
        this.homeVariable = homeVariable;
        this.accountHome = accountHome;
    }

    /**
     * Parses the name of a file that is relative to the working directory.
     *
     * @throws IllegalArgumentException if the text is not a file name, or has a placeholder
     */
    public Path file(String text) {
        return file(text, WORKING_DIRECTORY);
    }

    /**
     * Parses the name of a file. Removes stray characters, unless only the file with exactly the given name exists.
     *
     * @param base the directory against which a relative name is resolved
     * @throws IllegalArgumentException if the text is not a file name, or has a placeholder
     */
    public Path file(String text, Path base) {
        Path literal = resolve(base, text, text);
        String name = StrayCharacters.remove(text);
        if (name.equals(text) && homePrefix(name).isEmpty()) {
            refusePlaceholders(name, base);
            return literal;
        }
        if (exists(literal) && !name.equals(text)) {
            return literal;
        }
        String expanded = expand(name);
        refusePlaceholders(expanded, base);
        Path file = resolve(base, expanded, text);
        return exists(literal) && !exists(file) ? literal : file;
    }

    /**
     * Parses the name of a server's data directory. A server in another directory would grant the locks of this one a
     * second time. So stray characters are refused, and so is a home directory whose literal name holds data.
     *
     * @param base the directory against which a relative name is resolved
     * @throws IllegalArgumentException if the text does not name one directory unambiguously
     */
    public Path dataDirectory(String text, Path base) {
        Path literal = resolve(base, text, text);
        refuseStrayCharacters(text, base);
        String expanded = expand(text);
        Optional<String> first = PlaceholderDetector.find(expanded.substring(0, endOfPart(expanded, 0)), true);
        if (first.isPresent()) {
            throw placeholder(text, first.get(), holdsData(literal) ? ". There is data in " + shown(literal) : "");
        }
        refusePlaceholders(expanded, base);
        Path directory = resolve(base, expanded, text);
        if (!expanded.equals(text)) {
            refuseStrayCharacters(expanded, base);
            refuseData(text, literal, directory);
            refuseData(text, Path.of(text), directory);
        }
        return directory;
    }

    /**
     * Returns a default data directory.
     *
     * @param below its path in the home directory, beginning with a slash
     * @throws IllegalArgumentException if the home directory is missing or ambiguous
     */
    public Path defaultInHome(String below) {
        try {
            return dataDirectory(expand("~" + below), WORKING_DIRECTORY);
        } catch (IllegalArgumentException wrong) {
            Path literal = Path.of(accountHome + below);
            throw !literal.isAbsolute() && holdsData(literal)
                    ? new IllegalArgumentException(wrong.getMessage() + ". There is data in " + shown(literal), wrong)
                    : wrong;
        }
    }

    /** Returns whether a directory exists and is not empty, or cannot be read. */
    private static boolean holdsData(Path directory) {
        if (!Files.isDirectory(directory)) {
            return false;
        }
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            return files.iterator().hasNext();
        } catch (IOException unreadable) {
            return true;
        }
    }

    private String expand(String name) {
        String word = homePrefix(name);
        if (word.isEmpty()) {
            return name;
        }
        Optional<String> stray = StrayCharacters.describe(homeVariable);
        if (stray.isPresent()) {
            throw new IllegalArgumentException(StrayCharacters.quoted(name) + " needs the variable HOME, which "
                    + stray.get() + ". Correct HOME, or write an absolute path");
        }
        // Java's home directory is "?" for a user without an account.
        String home = new File(homeVariable).isAbsolute() ? homeVariable : accountHome;
        if (!new File(home).isAbsolute()) {
            throw new IllegalArgumentException(StrayCharacters.quoted(name)
                    + " needs a home directory, but this user has none. Set HOME, or write an absolute path");
        }
        return home + name.substring(word.length());
    }

    /** Returns the first part of a name if it stands for the home directory; otherwise an empty text. */
    private static String homePrefix(String name) {
        String first = name.substring(0, endOfPart(name, 0));
        return HOME_PREFIXES.contains(first) ? first : "";
    }

    private static void refusePlaceholders(String name, Path base) {
        for (int start = 0; start < name.length(); start = endOfPart(name, start) + 1) {
            int end = endOfPart(name, start);
            Optional<String> found = PlaceholderDetector.find(name.substring(start, end), start == 0);
            if (found.isPresent() && !exists(resolve(base, name.substring(0, end), name))) {
                throw placeholder(name, found.get(), "");
            }
        }
    }

    private static void refuseStrayCharacters(String name, Path base) {
        Optional<String> stray = describeStray(name);
        for (int start = 0; stray.isEmpty() && start < name.length(); start = endOfPart(name, start) + 1) {
            int end = endOfPart(name, start);
            Optional<String> strayInPart = describeStray(name.substring(start, end));
            if (strayInPart.isPresent() && !exists(resolve(base, name.substring(0, end), name))) {
                stray = Optional.of("has a part that " + strayInPart.get());
            }
        }
        if (stray.isPresent()) {
            Path literal = resolve(base, name, name);
            throw new IllegalArgumentException(StrayCharacters.quoted(name) + " " + stray.get() + ". Correct the name"
                    + (holdsData(literal) ? ", and move the data that is in " + shown(literal) : ""));
        }
    }

    private static Optional<String> describeStray(String text) {
        Optional<String> stray = StrayCharacters.describe(text);
        boolean hasMark = !text.isEmpty() && (StrayCharacters.isQuotationMark(text.charAt(0)) || text.endsWith("\""));
        return stray.isEmpty() && hasMark ? Optional.of("has a stray quotation mark") : stray;
    }

    private static void refuseData(String text, Path literal, Path directory) {
        if (holdsData(literal) && !isSame(literal, directory)) {
            throw new IllegalArgumentException(StrayCharacters.quoted(text) + " means " + shown(directory)
                    + ", but there is data in " + shown(literal)
                    + ". Move the data, or write the absolute path of the directory to use");
        }
    }

    private static boolean isSame(Path one, Path other) {
        try {
            return Files.isSameFile(one, other);
        } catch (IOException missing) {
            return false;
        }
    }

    private static int endOfPart(String name, int start) {
        int end = start;
        while (end < name.length() && name.charAt(end) != '/' && name.charAt(end) != File.separatorChar) {
            end++;
        }
        return end;
    }

    private static boolean exists(Path file) {
        return Files.exists(file, LinkOption.NOFOLLOW_LINKS);
    }

    private static Path resolve(Path base, String name, String given) {
        String wrong = " is not a file name";
        if (name.isEmpty() || name.length() > MAX_CHARACTERS) {
            throw new IllegalArgumentException(StrayCharacters.quoted(given) + wrong);
        }
        try {
            return base.resolve(name);
        } catch (InvalidPathException invalid) {
            throw new IllegalArgumentException(StrayCharacters.quoted(given) + wrong, invalid);
        }
    }

    private static String shown(Path file) {
        return StrayCharacters.quoted(file.toAbsolutePath().toString());
    }

    private static IllegalArgumentException placeholder(String name, String placeholder, String more) {
        return new IllegalArgumentException(StrayCharacters.quoted(name) + " has the placeholder "
                + StrayCharacters.quoted(placeholder)
                + ", which Claviger does not expand. Write an absolute path, or one that begins with ~/" + more);
    }
}
