package io.claviger.server.durable;

import java.io.IOException;

/** Thrown if a copy of the state is aborted, because the heap has no room for it. The data is not damaged. */
public final class InsufficientHeapException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    InsufficientHeapException() {
        super("the heap has no room for a copy of the state now. If this repeats, raise the heap with -Xmx");
    }

    /** Returns the failure of a command-line command that reads the state of a server. */
    public IOException asCommandFailure() {
        return new IOException(
                "the state does not fit into the heap of this command. Give it that of the server, for example with"
                        + " CLAVIGER_JAVA_OPTS=-Xmx2g",
                this);
    }
}
