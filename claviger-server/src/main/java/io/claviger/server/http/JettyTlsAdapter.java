package io.claviger.server.http;

import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/** Gives Jetty the TLS engines of the server's {@code ConnectionSecurityGuard}, so that new connections use replaced certificates. */
final class JettyTlsAdapter extends SslContextFactory.Server {
    private final Supplier<SSLEngine> engines;

    JettyTlsAdapter(Supplier<SSLEngine> engines) {
        this.engines = engines;
        setRenegotiationAllowed(false);
    }

    /** Loads nothing, because the guard has the certificates. */
    @Override
    protected void doStart() {}

    @Override
    protected void doStop() {}

    @Override
    public SSLEngine newSSLEngine() {
        return engines.get();
    }

    @Override
    public SSLEngine newSSLEngine(String host, int port) {
        return engines.get();
    }
}
