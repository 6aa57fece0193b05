package io.claviger.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.RawSocket;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.Test;

class ClosedConnectionHandlerTest {
    /** More than the kernel buffers. */
    private static final int RESPONSE_BYTES = 32 * 1024 * 1024;

    @Test
    void anAnswerWhoseConnectionTheServerClosesFailsAsIfTheClientHadLeft() throws Exception {
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        ClosedConnectionHandler handler = new ClosedConnectionHandler();
        handler.setHandler(new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) {
                response.write(true, ByteBuffer.allocate(RESPONSE_BYTES), Callback.from(callback, failure::complete));
                request.getConnectionMetaData().getConnection().getEndPoint().close();
                return true;
            }
        });
        Server jetty = new Server();
        ServerConnector listener = new ServerConnector(jetty);
        listener.setHost("127.0.0.1");
        jetty.addConnector(listener);
        jetty.setHandler(handler);
        jetty.start();
        try (RawSocket client = new RawSocket(listener.getLocalPort())) {
            client.post("/", "", "");
            assertThat(failure.get(20, TimeUnit.SECONDS)).isInstanceOf(EofException.class);
        } finally {
            jetty.stop();
        }
    }
}
