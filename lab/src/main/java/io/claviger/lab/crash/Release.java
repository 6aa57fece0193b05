package io.claviger.lab.crash;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A build of an earlier release, from which a round upgrades. */
record Release(String commit, Path launcher) {
    /** Reads {@code COMMIT=LAUNCHER}; empty for an empty text. */
    static Optional<Release> parse(String text) {
        if (text.isEmpty()) {
            return Optional.empty();
        }
        int equals = text.indexOf('=');
        if (equals < 0) {
            throw new IllegalArgumentException("expected COMMIT=LAUNCHER, not '" + text + "'");
        }
        return Optional.of(new Release(text.substring(0, equals), Path.of(text.substring(equals + 1))));
    }

    /** Returns a class path on which the release's jars come before this build. */
    String classPath() throws IOException {
        try (Stream<Path> files = Files.list(launcher.resolveSibling("../lib"))) {
            String jars = files.filter(file -> file.getFileName().toString().matches("claviger-.*\\.jar"))
                    .map(jar -> jar + File.pathSeparator)
                    .collect(Collectors.joining());
            if (jars.isEmpty()) {
                throw new IOException("the distribution of " + launcher + " has no jars of Claviger");
            }
            return jars + System.getProperty("java.class.path");
        }
    }
}
