package io.claviger.server.security;

import io.grpc.ServerCall;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the events of a gRPC call that waits for its password check. Passes them to the real listener, in their
 * order, when the call starts. There are few such events, because the server requests no messages before the start.
 */
final class BufferingCallListener<Q> extends ServerCall.Listener<Q> {
    private List<Consumer<ServerCall.Listener<Q>>> buffered = new ArrayList<>();
    private ServerCall.@Nullable Listener<Q> target;

    /** Passes the buffered events to the listener, and from then on all further events. Must be called only once. */
    void attach(ServerCall.Listener<Q> listener) {
        while (true) {
            List<Consumer<ServerCall.Listener<Q>>> events;
            synchronized (this) {
                if (buffered.isEmpty()) {
                    target = listener;
                    return;
                }
                events = buffered;
                buffered = new ArrayList<>();
            }
            // Run without the lock, since the listener may take long. Events that arrive meanwhile are buffered for the
            // next round.
            events.forEach(event -> event.accept(listener));
        }
    }

    @Override
    public void onMessage(Q message) {
        // The stream of a message can be read only within this call, so a message that must wait is read now.
        Q buffered = message instanceof InputStream bytes && !hasTarget() ? read(bytes) : message;
        dispatch(listener -> listener.onMessage(buffered));
    }

    @SuppressWarnings("unchecked") // Q is InputStream here, or a supertype
    private Q read(InputStream bytes) {
        try {
            return (Q) new ByteArrayInputStream(bytes.readAllBytes());
        } catch (IOException broken) {
            throw new UncheckedIOException(broken);
        }
    }

    private synchronized boolean hasTarget() {
        return target != null;
    }

    @Override
    public void onHalfClose() {
        dispatch(ServerCall.Listener::onHalfClose);
    }

    @Override
    public void onCancel() {
        dispatch(ServerCall.Listener::onCancel);
    }

    @Override
    public void onComplete() {
        dispatch(ServerCall.Listener::onComplete);
    }

    @Override
    public void onReady() {
        dispatch(ServerCall.Listener::onReady);
    }

    private void dispatch(Consumer<ServerCall.Listener<Q>> event) {
        ServerCall.Listener<Q> listener;
        synchronized (this) {
            listener = target;
            if (listener == null) {
                buffered.add(event);
                return;
            }
        }
        event.accept(listener);
    }
}
