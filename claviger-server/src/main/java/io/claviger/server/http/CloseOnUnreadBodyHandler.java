package io.claviger.server.http;

import java.nio.ByteBuffer;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Adds {@code Connection: close} to a response that is sent before the request's body has arrived, such as a refusal.
 * Jetty closes such a connection, but decides that after it has sent a response of known length. Without the header, a
 * client or a proxy would send its next call there, and lose it.
 */
final class CloseOnUnreadBodyHandler extends Handler.Wrapper {
    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        Response announcing = new Response.Wrapper(request, response) {
            @Override
            public void write(boolean last, ByteBuffer content, Callback written) {
                if (!isCommitted() && !request.consumeAvailable()) {
                    getHeaders().put(HttpFields.CONNECTION_CLOSE);
                }
                super.write(last, content, written);
            }
        };
        return super.handle(request, announcing, callback);
    }
}
