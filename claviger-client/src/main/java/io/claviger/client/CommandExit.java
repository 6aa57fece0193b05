package io.claviger.client;

import io.claviger.LockClient;
import io.claviger.engine.OwnerKey;
import io.claviger.wire.Request;

/** Reports to a server how the command under a lock ended. The server shows that in its history. */
public final class CommandExit {
    private CommandExit() {}

    /**
     * Sends the report. Does nothing if the client's locks are not on a server. Must be called before the release of
     * the lock. Never blocks; if the connection is lost, the report may be lost too.
     *
     * @param client the client that holds the lock
     * @param key the owner key of the lease
     * @param exitStatus the exit status of the command, at least 0
     */
    public static void report(LockClient client, String key, int exitStatus) {
        if (client.backend() instanceof RemoteBackend server) {
            OwnerKey.parse(key)
                    .ifPresent(owner -> server.session().sendUnnumbered(new Request.ReportExit(owner, exitStatus)));
        }
    }
}
