package io.claviger.server;

import io.claviger.server.log.DamagedLogException;
import io.claviger.server.log.UserFacingIOException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;

/** Thrown if a server cannot start. Nothing of the server keeps running. The message is one human-readable line. */
public final class ServerStartException extends Exception {
    private static final long serialVersionUID = 1;

    private final Reason reason;

    /** Creates an exception. The message names the front, the host, the port and the cause. */
    public ServerStartException(Reason reason, String message, Throwable cause) {
        super(message, cause);
        this.reason = reason;
    }

    /** Returns why the server cannot start. */
    public Reason reason() {
        return reason;
    }

    /** Why a server cannot start. */
    public enum Reason {
        /** Another process listens on the address. */
        ADDRESS_IN_USE,
        /** The user may not listen on the port: ports below 1024 need a privilege. */
        PERMISSION_DENIED,
        /** The host name has no address. */
        UNKNOWN_HOST,
        /** A file with a certificate, key or password cannot be used. */
        BAD_FILE,
        /** Another running server uses the socket for administration. */
        SOCKET_IN_USE,
        /** The socket for administration cannot be created. */
        SOCKET_UNUSABLE,
        /** The data directory is in use or damaged, or cannot be written. */
        DATA_UNUSABLE,
        /** Another reason; see the message. */
        OTHER
    }

    /** Returns the exception for a data directory that cannot be used. */
    static ServerStartException dataUnusable(IOException cause) {
        return new ServerStartException(Reason.DATA_UNUSABLE, describe(cause), cause);
    }

    /**
     * Describes an exception of the JDK's file methods. Its message is often only the name of the file, and its class
     * is the reason.
     */
    private static String describe(IOException failed) {
        String message = String.valueOf(failed.getMessage());
        if (failed instanceof UserFacingIOException) {
            return message;
        }
        if (failed instanceof DamagedLogException) {
            return message + ". Restore a backup of the data directory";
        }
        if (failed instanceof AccessDeniedException) {
            return "the data directory cannot be used: permission denied for " + message;
        }
        if (failed instanceof FileAlreadyExistsException) {
            return "the data directory cannot be used: " + message + " is a file. Choose another directory";
        }
        if (failed instanceof FileSystemException file && file.getReason() == null) {
            return "the data directory cannot be used: " + failed.getClass().getSimpleName() + " " + message;
        }
        return "the data directory cannot be used: " + message;
    }
}
