package io.claviger.server.http;

import io.claviger.server.http.route.ApiResponse;
import io.claviger.server.http.route.HttpRefusalReason;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Writes the responses to requests that Jetty itself rejects or aborts, such as invalid HTTP, without internal details.
 *
 * @param isClosing returns whether the front closes, as when its node no longer leads
 */
record JettyErrorHandler(RouteTable routes, BooleanSupplier isClosing) implements Request.Handler {
    private static final int INVALID_ARGUMENT = 3;
    private static final int UNAVAILABLE = 14;

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        if (response.getStatus() == HttpStatus.INTERNAL_SERVER_ERROR_500 && isClosing.getAsBoolean()) {
            // Jetty aborts the calls that still wait when it stops. Clients try another node only after a 503.
            response.setStatus(HttpStatus.SERVICE_UNAVAILABLE_503);
        }
        int status = response.getStatus();
        int code = status < 500 ? INVALID_ARGUMENT : UNAVAILABLE;
        ApiResponse error = ApiResponse.status(status, code, HttpStatus.getMessage(status));
        if (status == HttpStatus.BAD_REQUEST_400 || status == HttpStatus.SERVICE_UNAVAILABLE_503) {
            String path = Objects.requireNonNullElse(request.getHttpURI().getPath(), "");
            error = routes.find(path)
                    .api()
                    .refusal(status < 500 ? HttpRefusalReason.MALFORMED : HttpRefusalReason.CLOSING);
        }
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, error.contentType());
        response.write(true, ByteBuffer.wrap(error.body().getBytes(StandardCharsets.UTF_8)), callback);
        return true;
    }
}
