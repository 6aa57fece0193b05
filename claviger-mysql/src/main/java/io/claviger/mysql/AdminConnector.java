package io.claviger.mysql;

import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.backend.UserCallbacks;
import io.claviger.client.Connector;
import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.internal.failure.ConnectDetails;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.nio.ByteBuffer;

/** Lets a {@link io.claviger.client.RemoteAdmin} use a database instead of a server. Its loop is its monitor. */
final class AdminConnector implements Connector {
    private final MySqlSettings settings;

    AdminConnector(MySqlSettings settings) {
        this.settings = settings;
    }

    @Override
    public synchronized void execute(Runnable task) {
        task.run();
    }

    @Override
    public boolean isOnLoop() {
        return Thread.holdsLock(this);
    }

    @Override
    public String describe(ServerAddress server) {
        return settings.source().toString();
    }

    @Override
    public Stream open(ServerAddress server, Listener listener) {
        return new AdminStream(StatementRunner.start(settings), listener);
    }

    /** Each stream closes its own connections. */
    @Override
    public void close() {}

    private final class AdminStream implements Stream {
        private final StatementRunner runner;
        private final Listener listener;
        private boolean hasEnded;

        AdminStream(StatementRunner runner, Listener listener) {
            this.runner = runner;
            this.listener = listener;
        }

        @Override
        public void send(ByteBuffer frame) {
            ByteReader in = new ByteReader(frame.position(frame.position() + NativeProtocol.LENGTH_BYTES));
            ClientFrame.read(in, 0, 0)
                    .requests()
                    .forEach(request -> StatementRunner.THREADS.execute(() -> serve(request)));
        }

        private void serve(Request request) {
            try {
                ByteWriter out = new ByteWriter();
                int begin = ServerFrame.begin(0, out);
                ServerFrame.write(respond(request), out);
                ServerFrame.end(begin, out);
                notifyListener(
                        () -> listener.received(new ByteReader(out.asBuffer().position(NativeProtocol.LENGTH_BYTES))));
            } catch (RuntimeException failed) {
                String message = String.valueOf(failed.getMessage());
                Ending ending = new Ending(failed instanceof RejectedException, message, ConnectFailure.of(failed));
                notifyListener(() -> listener.ended(ending.named(message).with(ConnectDetails.of(failed))));
            }
        }

        private Response respond(Request request) {
            if (request instanceof Request.Administer) {
                runner.awaitConnection();
                return new Response.Accepted(NativeProtocol.LEVEL_WITHOUT_WATCHES);
            }
            return UserCallbacks.join(runner.call(table -> AdminHandler.handle(table, request)));
        }

        private void notifyListener(Runnable notification) {
            execute(() -> {
                if (!hasEnded) {
                    notification.run();
                }
            });
        }

        @Override
        public boolean isConnecting() {
            return false;
        }

        @Override
        public void end() {
            hasEnded = true;
            runner.close();
        }
    }
}
