package io.claviger.fence;

import io.claviger.NotHoldingException;
import io.claviger.internal.failure.RequiredModule;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A servlet filter that receives the fencing tokens which {@link FencedHttpClient} sends. The filter itself stores
 * nothing: it hands the tokens to the guards of the service's own data, {@link FencedDataSource} and
 * {@link DynamoFence}. If they refuse a write, the response has the status 412 and states the reason.
 *
 * <p>The tokens belong to the thread that serves the request. Other threads do not see them.
 *
 * <p><b>Security.</b> The filter trusts its callers: a token that is too great locks out later holders. Let only clients
 * reach it that may also write.
 */
public final class FenceFilter implements Filter {

    /** Creates the filter. */
    public FenceFilter() {}

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        HttpServletResponse httpResponse = (HttpServletResponse) response;
        List<Fence> received;
        try {
            // Proxies may join headers of the same name with commas. Names have none, because they are encoded.
            received = Collections.list(((HttpServletRequest) request).getHeaders(Fence.HEADER)).stream()
                    .flatMap(header -> Stream.of(header.split(",", -1)))
                    .map(fence -> Fence.ofHeader(fence.strip()))
                    .toList();
        } catch (IllegalArgumentException malformed) {
            refuse(httpResponse, HttpServletResponse.SC_BAD_REQUEST, malformed);
            return;
        }
        List<Fence> before = Fence.receive(received);
        try {
            chain.doFilter(request, response);
        } catch (IOException | ServletException | RuntimeException failed) {
            Optional<Throwable> refusal = refusal(failed);
            if (refusal.isEmpty() || httpResponse.isCommitted()) {
                throw failed;
            }
            refuse(httpResponse, HttpServletResponse.SC_PRECONDITION_FAILED, refusal.get());
        } finally {
            Fence.receive(before);
        }
    }

    /** Returns the exception of a guard, which frameworks wrap in their own. */
    private static Optional<Throwable> refusal(Throwable failed) {
        // Without that module, the class of the exception cannot be loaded.
        boolean hasSql = RequiredModule.SQL.isPresentFor(FenceFilter.class);
        for (Throwable cause = failed; cause != null; cause = cause.getCause()) {
            if ((hasSql && cause instanceof StaleTokenException) || cause instanceof NotHoldingException) {
                return Optional.of(cause);
            }
        }
        return Optional.empty();
    }

    private static void refuse(HttpServletResponse response, int status, Throwable reason) throws IOException {
        response.reset();
        response.setStatus(status);
        response.setContentType("text/plain;charset=utf-8");
        response.getWriter().println(reason.getMessage());
    }
}
