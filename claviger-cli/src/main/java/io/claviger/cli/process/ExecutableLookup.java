package io.claviger.cli.process;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;

/** Finds the program of a command as execvp(3) does. Distinguishes a missing program from one that cannot be run. */
enum ExecutableLookup {
    FOUND,
    WINDOWS_LINE_ENDS,
    DIRECTORY,
    NOT_EXECUTABLE,
    NOT_FOUND;

    /** The search path if PATH is not set. The JDK uses the same one. */
    private static final String DEFAULT_PATH = ":/bin:/usr/bin";

    /** Linux reads this much of a script to find its interpreter. */
    private static final int FIRST_LINE_BYTES = 256;

    /**
     * Finds a program.
     *
     * @param name the program as on the command line; a name with a slash is a path
     * @param searchPath the value of PATH, if it is set
     */
    static ExecutableLookup find(String name, Optional<String> searchPath) {
        if (name.isEmpty()) {
            return NOT_FOUND;
        }
        if (name.indexOf('/') >= 0) {
            return inspect(name);
        }
        ExecutableLookup best = NOT_FOUND;
        // An empty element is the current directory. The limit -1 keeps empty elements at the end.
        for (String directory : searchPath.orElse(DEFAULT_PATH).split(File.pathSeparator, -1)) {
            ExecutableLookup here = inspect(directory.isEmpty() ? "./" + name : directory + "/" + name);
            if (here.compareTo(best) < 0) {
                best = here;
            }
            if (best == FOUND) {
                break;
            }
        }
        return best;
    }

    private static ExecutableLookup inspect(String file) {
        try {
            Path path = Path.of(file);
            BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
            if (attributes.isDirectory()) {
                return DIRECTORY;
            }
            if (!Files.isExecutable(path)) {
                return NOT_EXECUTABLE;
            }
            return attributes.isRegularFile() && hasReturnInInterpreter(file) ? WINDOWS_LINE_ENDS : FOUND;
        } catch (AccessDeniedException e) {
            return NOT_EXECUTABLE;
        } catch (IOException | InvalidPathException e) {
            return NOT_FOUND;
        }
    }

    /** Returns whether a carriage return is part of the name of a script's interpreter. Perl accepts one after options. */
    private static boolean hasReturnInInterpreter(String file) {
        try (InputStream in = new FileInputStream(file)) {
            String start = new String(in.readNBytes(FIRST_LINE_BYTES), StandardCharsets.ISO_8859_1);
            return start.indexOf('\r') > 0
                    && start.startsWith("#!")
                    && start.matches("(?s)#! *(\\S*/env +)?\\S+\r\n.*");
        } catch (IOException unreadable) {
            return false; // A program can be executable without being readable.
        }
    }
}
