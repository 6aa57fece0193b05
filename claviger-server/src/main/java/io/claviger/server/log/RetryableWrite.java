package io.claviger.server.log;

import java.io.IOException;

/** Writes a file, and can be retried after a failure. */
@FunctionalInterface
public interface RetryableWrite {
    void write() throws IOException;
}
