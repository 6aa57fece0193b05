package io.claviger.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Finds the Java files of the project. */
final class JavaSources {
    private JavaSources() {}

    /** Leaves out hidden folders and those of the build, whose files may vanish during the search. */
    static List<Path> below(Path folder) throws IOException {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> entries = Files.list(folder)) {
            for (Path entry : entries.sorted().toList()) {
                String name = entry.getFileName().toString();
                if (name.endsWith(".java")) {
                    found.add(entry);
                } else if (Files.isDirectory(entry) && !name.equals("target") && !name.startsWith(".")) {
                    found.addAll(below(entry));
                }
            }
        }
        return found;
    }
}
