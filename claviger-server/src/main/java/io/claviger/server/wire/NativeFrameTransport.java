package io.claviger.server.wire;

import io.claviger.server.access.Caller;
import io.claviger.server.limits.ClientNetworkKey;
import java.nio.ByteBuffer;

/** Sends the frames of a {@link NativeProtocolStream} to its client. All methods are called on the stream's thread. */
public interface NativeFrameTransport {

    /**
     * Returns whether the client can take frames now. If it cannot, {@link NativeProtocolStream#ready()} must be called as soon
     * as it can.
     */
    default boolean isReady() {
        return true;
    }

    /** Sends a frame, including its length. The buffer is valid only during this call. */
    void send(ByteBuffer frame);

    /** Reports how many bytes are waiting: responses that the client does not read, and requests that are not submitted yet.
     * May call {@link NativeProtocolStream#connectionLost()}. */
    default void reportBuffered(long bytes) {}

    /** Stops or continues to read from the client. */
    default void setReading(boolean enabled) {}

    /**
     * Checks the client's password. Ends the connection if the password is wrong.
     *
     * @param accepted runs if the password is right, perhaps after this method has returned
     */
    default void authenticate(String password, Runnable accepted) {
        accepted.run();
    }

    /** Returns the client's identity, after {@link #authenticate} has accepted it. */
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
