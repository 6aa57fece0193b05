package io.claviger.server.http.route;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;

/** Reads the files that the server's jar has for its routes. */
public final class Resources {
    private Resources() {}

    /** Returns the content of the file with an absolute path. */
    public static byte[] read(String path) {
        try (InputStream file = Resources.class.getResourceAsStream(path)) {
            return Objects.requireNonNull(file, path).readAllBytes();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}
