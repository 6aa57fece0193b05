package io.claviger.lab.crash;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A build of an earlier release, from which a round upgrades. */
record Release(String commit, Path launcher) {
    /** Reads {@code COMMIT=LAUNCHER}, or several of them with colons between. No distribution runs from a path with a colon. */
    static List<Release> parse(String list) {
        return Stream.of(list.split(":", -1))
                .filter(text -> !text.isEmpty())
                .map(Release::parseOne)
                .toList();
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

    private static Release parseOne(String text) {
        int equals = text.indexOf('=');
        if (equals < 0) {
            throw new IllegalArgumentException("expected COMMIT=LAUNCHER, not '" + text + "'");
        }
        return new Release(text.substring(0, equals), Path.of(text.substring(equals + 1)));
    }
}
