package io.claviger.server.gate;

import io.claviger.engine.OwnerKey;
import io.claviger.engine.RecordWriteGuard;
import io.claviger.fixtures.server.Identities;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.grpc.GrpcRows;
import io.claviger.server.text.TextRows;
import io.claviger.server.wire.NativeRows;
import java.util.List;
import java.util.Set;

/** Says which identity may send which request, for all protocols. {@link PermissionTableTest} tries each cell. */
public final class PermissionTable {
    /** Each protocol adds its rows here. */
    static final List<Protocol> PROTOCOLS = List.of(new NativeRows(), new TextRows(), new GrpcRows());

    /** The columns: identities, with their permissions. The names of the rows begin with {@code t-}. */
    static final List<String> IDENTITIES = List.of(
            "stranger other/*=admin",
            "lock t-*=lock",
            "read t-*=read",
            "write t-*=write",
            "lock-write t-*=lock,write",
            "admin t-*=admin",
            "lock-all *=lock",
            "read-all *=read",
            "write-all *=write",
            "admin-all *=admin");

    private PermissionTable() {}

    /** The identities that may send a request. */
    public enum Allowed {
        ANYONE("stranger lock read write lock-write admin lock-all read-all write-all admin-all"),
        LOCK("lock lock-write admin lock-all admin-all"),
        LOCK_OR_READ("lock read write lock-write admin lock-all read-all write-all admin-all"),
        READ("read write lock-write admin read-all write-all admin-all"),
        WRITE("write lock-write admin write-all admin-all"),
        LOCK_AND_WRITE("lock-write admin admin-all"),
        ADMIN("admin admin-all"),
        READ_ALL("read-all write-all admin-all"),
        ADMIN_ALL("admin-all"),
        /** The request uses a session of the scene's owner. */
        NO_OTHER("");

        private final String identities;

        Allowed(String identities) {
            this.identities = identities;
        }

        boolean includes(String identity) {
            return List.of(identities.split(" ", -1)).contains(identity);
        }
    }

    /** The rows of a protocol. */
    public interface Protocol {
        /** Returns all types of requests, taken from the server's own code. Each of them needs a row. */
        Set<String> requestTypes();

        List<Row> rows();
    }

    /**
     * A row of the table.
     *
     * @param request the type of the request. A remark may follow after a comma
     */
    public record Row(String request, Allowed allowed, Attempt attempt) {
        String type() {
            return request.split(",", 2)[0];
        }
    }

    /** Sends the request of a row. */
    @FunctionalInterface
    public interface Attempt {
        /**
         * Returns true if the request has worked, and false if it was refused in the way of its protocol. For a listing,
         * returns whether it shows the scene's name. Fails after any other answer.
         */
        boolean isAllowed(Scene scene) throws Exception;
    }

    /**
     * The state before an attempt. The identity {@link #OWNER} holds the lock {@code name} with a lease, and has written
     * the record {@code name}. The history has an event of this lock.
     *
     * @param identity the identity that makes the attempt
     * @param owner the session of the holder
     * @param key the key of its grant
     */
    public record Scene(
            TestServer server, String identity, String name, TestConnection owner, OwnerKey key, long token) {
        /** An administrator of all names. */
        public static final String OWNER = "owner";

        public String password() {
            return Identities.password(identity);
        }

        /** Returns a name with the same permissions that is not in use. */
        public String freeName() {
            return name + "-free";
        }

        public RecordWriteGuard guard() {
            return new RecordWriteGuard(name, token);
        }
    }
}
