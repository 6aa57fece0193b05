package io.claviger.cli.options;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds configuration files, whose names end with {@code .yaml} or {@code .yml}. */
public final class YamlFileLocator {
    private static final String LONG = ".yaml";
    private static final String SHORT = ".yml";

    private YamlFileLocator() {}

    /** Returns the file of a directory that has this name with either ending. If there is none, it has the given name. */
    public static Path in(Path folder, String name) {
        Path file = folder.resolve(name);
        return exists(file) ? file : withOtherExtension(file).orElse(file);
    }

    /** Returns the files that exist, at most one for each directory. */
    public static List<Path> existing(List<Path> folders, String name) {
        List<Path> files = new ArrayList<>();
        for (Path folder : folders) {
            Path file = in(folder, name);
            if (exists(file)) {
                files.add(file);
            }
        }
        return files;
    }

    /** Describes the problem if there is also a file with the other ending. */
    public static Optional<String> conflict(Path file) {
        Optional<Path> alternative = withOtherExtension(file);
        return alternative.isEmpty() || isSame(file, alternative.get())
                ? Optional.empty()
                : Optional.of("there are both " + file + " and "
                        + alternative.get().getFileName() + ". Keep only one of the two");
    }

    /** Returns the file with the other ending; empty if it does not exist. */
    static Optional<Path> withOtherExtension(Path file) {
        String name = file.toString();
        if (!name.endsWith(LONG) && !name.endsWith(SHORT)) {
            return Optional.empty();
        }
        Path alternative = Path.of(name.substring(0, name.lastIndexOf('.')).concat(name.endsWith(LONG) ? SHORT : LONG));
        return exists(alternative) ? Optional.of(alternative) : Optional.empty();
    }

    /** A broken link counts, so that reading it fails. Otherwise the command would use another server. */
    private static boolean exists(Path file) {
        return Files.exists(file, LinkOption.NOFOLLOW_LINKS);
    }

    private static boolean isSame(Path one, Path other) {
        try {
            return Files.isSameFile(one, other);
        } catch (IOException unreadable) {
            return false;
        }
    }
}
