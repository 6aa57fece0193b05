package io.claviger.server.security;

import io.claviger.server.limits.ClientNetworkKey;
import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Runs the expensive steps of TLS handshakes on a thread of its own. A signature takes about a millisecond, in which
 * the event loop can serve other clients. Client addresses are served round-robin, so many handshakes from one address
 * do not delay those from others. Thread-safe.
 */
final class TlsHandshakeExecutor implements AutoCloseable {
    private final ExecutorService thread =
            Executors.newSingleThreadExecutor(new DefaultThreadFactory("claviger-handshakes", true));

    /** The waiting steps by address. The first address is served next. */
    private final Map<Object, Deque<Runnable>> waiting = new LinkedHashMap<>();

    /**
     * Returns the executor for the handshake steps of a connection. If the client has disconnected before a step runs,
     * the step is skipped and the connection closed.
     */
    Executor of(Channel channel) {
        return step -> add(ClientNetworkKey.of(channel.remoteAddress()), () -> {
            if (channel.isOpen() && !(channel instanceof DuplexChannel duplex && duplex.isInputShutdown())) {
                step.run();
            } else {
                channel.close();
            }
        });
    }

    private void add(Object network, Runnable step) {
        synchronized (waiting) {
            waiting.computeIfAbsent(network, first -> new ArrayDeque<>()).add(step);
        }
        thread.execute(() -> next().run());
    }

    private Runnable next() {
        synchronized (waiting) {
            Iterator<Map.Entry<Object, Deque<Runnable>>> first =
                    waiting.entrySet().iterator();
            Map.Entry<Object, Deque<Runnable>> entry = first.next();
            first.remove();
            Runnable step = entry.getValue().remove();
            if (!entry.getValue().isEmpty()) {
                waiting.put(entry.getKey(), entry.getValue());
            }
            return step;
        }
    }

    /** Runs the steps that were submitted before, and then stops the thread. */
    @Override
    public void close() {
        thread.shutdown();
    }
}
