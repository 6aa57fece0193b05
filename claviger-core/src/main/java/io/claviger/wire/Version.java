package io.claviger.wire;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** The version of this build of Claviger, as programs and servers report it. */
public final class Version {
    /** The launcher sets this system property. The jars lack the commit, so that the same sources give the same bytes. */
    private static final String COMMIT_PROPERTY = "claviger.commit";

    private Version() {}

    /** Returns the bare version, such as {@code 1.2.3}. */
    public static String number() {
        try (InputStream text = Version.class.getResourceAsStream("version.txt")) {
            if (text == null) {
                throw new IllegalStateException("version.txt is missing beside " + Version.class.getName());
            }
            return new String(text.readAllBytes(), StandardCharsets.UTF_8).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns the commit that the distribution was built from, with {@code -dirty} if files differed from it.
     *
     * @return empty for a build outside a Git checkout, and for the jars within another program
     */
    public static Optional<String> commit() {
        String commit = System.getProperty(COMMIT_PROPERTY, "");
        return commit.isEmpty() ? Optional.empty() : Optional.of(commit);
    }

    /** Returns a version for people: {@code 1.2.3 (0a1b2c3d)}, or the bare number without a commit. */
    public static String text(String number, Optional<String> commit) {
        return commit.isEmpty() ? number : number + " (" + commit.get() + ")";
    }
}
