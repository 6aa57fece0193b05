package io.claviger.ldlm;

import io.claviger.internal.text.SecretMasker;
import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverRegistry;
import io.grpc.internal.DnsNameResolverProvider;
import io.grpc.internal.PickFirstLoadBalancerProvider;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NegotiationType;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollEventLoopGroup;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Builds the gRPC channels of clients. */
final class GrpcChannelFactory {
    private static final int CONNECT_TIMEOUT_MILLIS = 5_000;
    private static final int MAX_INBOUND_BYTES = 4 * 1024 * 1024;

    private GrpcChannelFactory() {}

    /**
     * Holds the event loop that all clients of this JVM share. It has one daemon thread, which starts with the first
     * client.
     */
    private static final class SharedEventLoop {
        static final EventLoopGroup GROUP = group(new DefaultThreadFactory("claviger-ldlm", true));

        // The replacement of these classes is missing in Netty 4.1, which applications may bring.
        @SuppressWarnings("deprecation")
        private static EventLoopGroup group(ThreadFactory threads) {
            return Epoll.isAvailable() ? new EpollEventLoopGroup(1, threads) : new NioEventLoopGroup(1, threads);
        }
    }

    /**
     * Returns a builder of a channel that never goes idle, does not retry calls, and runs callbacks on the event loop.
     *
     * @throws IllegalArgumentException if a TLS file cannot be used
     */
    static NettyChannelBuilder builder(LdlmClientSettings settings) {
        registerMissingProviders();
        NettyChannelBuilder builder = NettyChannelBuilder.forAddress(
                        settings.server().host(), settings.server().port())
                .eventLoopGroup(SharedEventLoop.GROUP.next())
                .channelType(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .directExecutor()
                .disableRetry()
                .proxyDetector(address -> null)
                .idleTimeout(Integer.MAX_VALUE, TimeUnit.DAYS)
                .maxInboundMessageSize(MAX_INBOUND_BYTES);
        if (settings.tls().isPresent()) {
            builder.negotiationType(NegotiationType.TLS)
                    .sslContext(sslContext(settings.tls().get()));
        } else {
            builder.negotiationType(NegotiationType.PLAINTEXT);
        }
        return builder;
    }

    /** Several jars of gRPC have service files of the same name. Most tools that build one jar keep only the first. */
    private static void registerMissingProviders() {
        if (NameResolverRegistry.getDefaultRegistry().getProviderForScheme("dns") == null) {
            NameResolverRegistry.getDefaultRegistry().register(new DnsNameResolverProvider());
        }
        if (LoadBalancerRegistry.getDefaultRegistry().getProvider("pick_first") == null) {
            LoadBalancerRegistry.getDefaultRegistry().register(new PickFirstLoadBalancerProvider());
        }
    }

    private static SslContext sslContext(LdlmTls tls) {
        try {
            SslContextBuilder builder = GrpcSslContexts.forClient();
            tls.caFile().map(GrpcChannelFactory::readable).ifPresent(builder::trustManager);
            if (tls.certFile().isPresent() && tls.keyFile().isPresent()) {
                builder.keyManager(
                        readable(tls.certFile().get()), readable(tls.keyFile().get()));
            }
            return builder.build();
        } catch (SSLException | IllegalArgumentException bad) {
            throw new IllegalArgumentException(
                    "TLS cannot be used with " + SecretMasker.hideKeys(describeFiles(tls)) + ": " + reason(bad), bad);
        }
    }

    private static File readable(Path file) {
        if (!Files.isReadable(file) || Files.isDirectory(file)) {
            throw new IllegalArgumentException("'" + SecretMasker.hideKeys(file.toString()) + "' cannot be read");
        }
        return file.toFile();
    }

    private static String describeFiles(LdlmTls tls) {
        return "ca " + tls.caFile().map(Path::toString).orElse("of this Java")
                + tls.certFile().map(cert -> ", cert " + cert).orElse("")
                + tls.keyFile().map(key -> ", key " + key).orElse("");
    }

    private static String reason(Throwable bad) {
        @Nullable Throwable cause = bad;
        String reason = "";
        while (cause != null) {
            reason = cause.getMessage() == null ? reason : cause.getMessage();
            cause = cause.getCause();
        }
        return reason.lines().findFirst().orElse(bad.getClass().getSimpleName());
    }
}
