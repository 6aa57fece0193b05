package io.claviger.server.wire;

import io.claviger.server.access.Caller;
import io.claviger.server.limits.ClientNetworkKey;
import java.nio.ByteBuffer;

/** Sends the frames of a {@link NativeStream} to its client. All methods are called on the stream's thread. */
public interface Outbound {

    /**
     * Returns whether the client can take frames now. If it cannot, {@link NativeStream#ready()} must be called as soon
     * as it can.
     */
    default boolean isReady() {
        return true;
    }

    /** Sends a frame, including its length. The buffer is valid only during this call. */
    void send(ByteBuffer frame);

    /** Reports how many bytes are waiting: answers that the client does not read, and requests that are not submitted yet.
     * May call {@link NativeStream#gone()}. */
    default void unsent(long bytes) {}

    /** Stops or continues to read from the client. */
    default void read(boolean goOn) {}

    /**
     * Checks the client's password. Ends the connection if the password is wrong.
     *
     * @param accepted runs if the password is right, perhaps after this method has returned
     */
    default void admit(String password, Runnable accepted) {
        accepted.run();
    }

    /** Returns who the client is, after {@link #admit} has accepted it. */
    default Caller caller() {
        return Caller.UNRESTRICTED;
    }

    /** Returns the client's network address as {@link ClientNetworkKey} defines it; empty if it has none. */
    default String address() {
        return "";
    }

    /**
     * Returns whether the client is a process of the same user on the same machine. Only such clients may see the keys
     * of locks.
     */
    default boolean isSameUser() {
        return false;
    }

    /** Ends the connection after all frames are sent. No method is called after this one. */
    void end();
}
