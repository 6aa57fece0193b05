package io.claviger.server.log;

import java.io.IOException;

/** An attempt to write a file, which can be repeated. */
@FunctionalInterface
public interface Writing {
    void write() throws IOException;
}
