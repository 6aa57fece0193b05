package io.claviger.server.http;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Makes each write to a closed connection fail with an {@link EofException}. Javalin logs any other failure as an error
 * with a stack trace.
 */
final class ClosedConnectionHandler extends Handler.Wrapper {
    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        EndPoint client = request.getConnectionMetaData().getConnection().getEndPoint();
        Response translating = new Response.Wrapper(request, response) {
            @Override
            public void write(boolean last, ByteBuffer content, Callback written) {
                super.write(
                        last,
                        content,
                        Callback.from(
                                written.getInvocationType(),
                                written::succeeded,
                                failure -> written.failed(translate(failure, client))));
            }
        };
        return super.handle(request, translating, callback);
    }

    private static Throwable translate(Throwable failure, EndPoint client) {
        return failure instanceof IOException && client.isOutputShutdown() ? new EofException(failure) : failure;
    }
}
