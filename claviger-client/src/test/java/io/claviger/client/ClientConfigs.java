package io.claviger.client;

import io.claviger.ServerAddress;
import io.claviger.client.RemoteConfig.TlsFiles;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.security.Security;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The settings with which a client reaches a {@link TestServer}. */
final class ClientConfigs {
    /** More than a session's time to live. */
    static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(40);

    private ClientConfigs() {}

    static ServerAddress localhost(InetSocketAddress socket) {
        return new ServerAddress("localhost", socket.getPort());
    }

    /** Connects an administrator directly to the server. */
    static RemoteAdmin administer(TestServer server, RemoteConfig.Builder config) {
        return config.servers(List.of(localhost(server.text())))
                .connectTimeout(CONNECT_TIMEOUT)
                .build()
                .connectAdmin();
    }

    /** Returns the settings of a server with a new certificate of the authority. */
    static Security.Builder serverTls(TestPki pki) {
        pki.serve(pki.issue("server"));
        return Security.builder().tls(pki.certificate(), pki.key());
    }

    /** Returns the files of a client that trusts the authority. */
    static TlsFiles trusting(TestPki pki) {
        return new TlsFiles(Optional.of(pki.authority()), Optional.empty(), Optional.empty());
    }

    /** Returns the files of a client that trusts the authority, and has a new certificate of it. */
    static TlsFiles withCertificate(TestPki pki) {
        pki.write("client", pki.issue("client"));
        return new TlsFiles(
                Optional.of(pki.authority()), Optional.of(pki.file("client.pem")), Optional.of(pki.file("client.key")));
    }
}
