package io.claviger.dynamodb.aws;

import io.claviger.backend.UserCallbacks;
import io.claviger.dynamodb.aws.HttpProxyResolver.HttpProxy;
import io.claviger.dynamodb.sdk.NetworkErrorFormatter;
import io.claviger.dynamodb.sdk.ProxiedRequestException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.reactivestreams.Publisher;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.http.async.AsyncExecuteRequest;
import software.amazon.awssdk.http.async.SdkAsyncHttpClient;
import software.amazon.awssdk.http.async.SdkAsyncHttpResponseHandler;
import software.amazon.awssdk.http.nio.netty.NettyNioAsyncHttpClient;
import software.amazon.awssdk.http.nio.netty.ProxyConfiguration;
import software.amazon.awssdk.utils.CompletableFutureUtils;

/**
 * Sends each request with the proxy and the CAs for its address. The SDK's own client has one proxy for all addresses,
 * and the address is known only with the request, since it can depend on the account. Thread-safe.
 */
public final class ProxyRoutingHttpClient implements SdkAsyncHttpClient {
    private final AwsEnvironment environment;
    private final Consumer<String> warnings;
    private final Supplier<NettyNioAsyncHttpClient.Builder> settings;
    private final Map<String, ProxyRoute> routeOfOrigin = new ConcurrentHashMap<>();
    private final Map<ProxyRoute, SdkAsyncHttpClient> clients = new ConcurrentHashMap<>();

    /** The address that was prepared or first used most recently. */
    private volatile Optional<URI> latest = Optional.empty();

    private boolean closed;

    private record ProxyRoute(boolean tls, Optional<HttpProxy> proxy) {}

    /** @param settings returns the other settings of the connections */
    public ProxyRoutingHttpClient(
            AwsEnvironment environment, Consumer<String> warnings, Supplier<NettyNioAsyncHttpClient.Builder> settings) {
        this.environment = environment;
        this.warnings = warnings;
        this.settings = settings;
    }

    /**
     * Prepares the requests to an address, and opens no connection.
     *
     * @throws io.claviger.RejectedException if its proxy or its CAs cannot be used
     */
    public void prepare(URI address) {
        open(route(address));
    }

    /** Adds the proxy, if there is one, to a timeout. The SDK reports its timeouts itself, without this client. */
    public Throwable nameProxy(Throwable failure) {
        Throwable cause = UserCallbacks.cause(failure);
        return latest.filter(address -> NetworkErrorFormatter.isTimeout(cause))
                .<Throwable>flatMap(address -> new HttpProxyResolver(environment)
                        .proxyFor(address)
                        .map(proxy -> new ProxiedRequestException(proxy.toString(), address.getHost(), cause)))
                .orElse(failure);
    }

    private ProxyRoute route(URI address) {
        latest = Optional.of(address);
        return new ProxyRoute(
                "https".equals(address.getScheme()), new HttpProxyResolver(environment).proxyFor(address));
    }

    private synchronized SdkAsyncHttpClient open(ProxyRoute route) {
        if (closed) {
            throw new IllegalStateException("the HTTP client is closed");
        }
        return clients.computeIfAbsent(route, this::create);
    }

    private SdkAsyncHttpClient create(ProxyRoute route) {
        ProxyConfiguration.Builder proxyConfig =
                ProxyConfiguration.builder().useSystemPropertyValues(false).useEnvironmentVariableValues(false);
        route.proxy()
                .ifPresent(proxy -> proxyConfig
                        .scheme(proxy.scheme())
                        .host(proxy.host())
                        .port(proxy.port())
                        .username(proxy.user().orElse(null))
                        .password(proxy.password().orElse(null)));
        NettyNioAsyncHttpClient.Builder builder = settings.get().proxyConfiguration(proxyConfig.build());
        if (route.tls()
                || route.proxy().filter(proxy -> proxy.scheme().equals("https")).isPresent()) {
            CaBundleLoader.load(environment, warnings)
                    .ifPresent(trusted -> builder.tlsTrustManagersProvider(() -> trusted));
        }
        return builder.build();
    }

    @Override
    public CompletableFuture<Void> execute(AsyncExecuteRequest request) {
        SdkHttpRequest http = request.request();
        ProxyRoute route = routeOfOrigin.computeIfAbsent(
                http.protocol() + "://" + http.host() + ":" + http.port(), origin -> route(URI.create(origin)));
        SdkAsyncHttpClient known = clients.get(route);
        SdkAsyncHttpClient client = known != null ? known : open(route);
        return route.proxy().isEmpty()
                ? client.execute(request)
                : executeViaProxy(route.proxy().get(), client, request);
    }

    /** Sends a request whose failures name the proxy. A failure arrives twice: at the handler, and in the future. */
    private static CompletableFuture<Void> executeViaProxy(
            HttpProxy proxy, SdkAsyncHttpClient client, AsyncExecuteRequest request) {
        String host = request.request().host();
        CompletableFuture<Void> sent = client.execute(AsyncExecuteRequest.builder()
                .request(request.request())
                .requestContentPublisher(request.requestContentPublisher())
                .responseHandler(new ProxyErrorHandler(proxy, host, request.responseHandler()))
                .metricCollector(request.metricCollector().orElse(null))
                .fullDuplex(request.fullDuplex())
                .httpExecutionAttributes(request.httpExecutionAttributes())
                .build());
        CompletableFuture<Void> named = sent.exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                new ProxiedRequestException(proxy.toString(), host, UserCallbacks.cause(failure))));
        // The SDK ends a request by failing its future.
        return CompletableFutureUtils.forwardExceptionTo(named, sent);
    }

    private record ProxyErrorHandler(HttpProxy proxy, String host, SdkAsyncHttpResponseHandler handler)
            implements SdkAsyncHttpResponseHandler {
        @Override
        public void onHeaders(SdkHttpResponse headers) {
            handler.onHeaders(headers);
        }

        @Override
        public void onStream(Publisher<ByteBuffer> stream) {
            handler.onStream(stream);
        }

        @Override
        public void onError(Throwable failure) {
            handler.onError(new ProxiedRequestException(proxy.toString(), host, failure));
        }
    }

    @Override
    public String clientName() {
        return "NettyNio";
    }

    @Override
    public synchronized void close() {
        closed = true;
        clients.values().forEach(SdkAsyncHttpClient::close);
    }
}
