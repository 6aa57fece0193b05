package io.claviger.server.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.fixtures.pki.TestPki;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ClusterConfig;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class NodeCaValidatorTest {
    @TempDir
    Path folder;

    private TestPki nodes;
    private TestPki clients;

    @BeforeEach
    void createAuthorities() throws IOException {
        nodes = new TestPki(folder);
        nodes.serve(nodes.issue("node"));
        clients = new TestPki(Files.createDirectory(folder.resolve("clients")));
    }

    private Security.Builder trusting(Path clientCa) {
        return Security.builder().tls(nodes.certificate(), nodes.key()).clientCa(clientCa);
    }

    private Path accessFile() {
        return nodes.write("access.yaml", "team: {certificates: [team], allow: {own: [lock]}}");
    }

    @Test
    void S14_aNodeDoesNotStartIfItsClientsCouldActAsNodes() throws IOException {
        Path both =
                nodes.write("both.pem", Files.readString(clients.authority()) + Files.readString(nodes.authority()));
        Path signed = nodes.write("signed.pem", nodes.issue("team").getCertificatePEM());
        ClusterConfig cluster = new ClusterConfig(
                "a",
                ClusterConfig.parseMembers("a=127.0.0.1:1,b=127.0.0.1:2,c=127.0.0.1:3"),
                Optional.of(new ClusterConfig.NodeTls(nodes.certificate(), nodes.key(), nodes.authority())));
        for (Path clientCa : List.of(nodes.authority(), both, signed)) {
            ServerConfig config = ServerConfig.builder()
                    .textPort(0)
                    .grpcPort(ServerConfig.OFF)
                    .dataDirectory(folder.resolve("data"))
                    .cluster(cluster)
                    .security(trusting(clientCa).accessFile(accessFile()).build())
                    .build();
            assertThatThrownBy(() -> ClavigerServer.start(config).close())
                    .isInstanceOf(ServerStartException.class)
                    .hasMessageContainingAll(clientCa.toString(), "also valid for nodes");
        }
    }

    @Test
    void S19_aNodeWarnsIfItsPortForNodesBypassesTheChecksOfClients() throws Exception {
        Optional<Path> nodeCa = Optional.of(nodes.authority());
        for (Security.Builder checked : List.of(
                Security.builder().password("secret"),
                Security.builder().accessFile(accessFile()),
                trusting(clients.authority()))) {
            assertThat(NodeCaValidator.check(checked.build(), Optional.empty()).orElseThrow())
                    .contains("act as a node", "--node-ca");
            assertThat(NodeCaValidator.check(checked.build(), nodeCa)).isEmpty();
        }
        assertThatThrownBy(() -> NodeCaValidator.check(
                        trusting(nodes.authority()).password("secret").build(), nodeCa))
                .hasMessageContaining("could bypass the password");
        assertThat(NodeCaValidator.check(Security.none(), Optional.empty())).isEmpty();
    }

    @Test
    void S14_aRunningNodeTakesNoCaThatLetsItsClientsActAsNodes() throws Exception {
        Security security =
                trusting(clients.authority()).accessFile(accessFile()).build();
        try (ConnectionSecurityGuard guard = ConnectionSecurityGuard.open(security, 10)) {
            NodeTls tls = NodeTls.of(nodes.certificate(), nodes.key(), nodes.authority());
            guard.joinCluster(security, tls);
            SslContext first = tls.accept();
            Files.writeString(
                    nodes.authority(), Files.readString(nodes.authority()) + Files.readString(clients.authority()));
            tls.reloadIfChanged();
            tls.reloadIfChanged();
            assertThat(tls.accept()).isSameAs(first);
            TestPki third = new TestPki(Files.createDirectory(folder.resolve("third")));
            Files.writeString(clients.authority(), Files.readString(third.authority()));
            tls.reloadIfChanged();
            tls.reloadIfChanged();
            assertThat(tls.accept()).isNotSameAs(first);
        }
    }

    @Test
    void anotherAuthorityIsAccepted_andWithoutAnAccessFileAnyIs() {
        Optional<Path> nodeCa = Optional.of(nodes.authority());
        Security apart = trusting(clients.authority()).accessFile(accessFile()).build();
        assertThatCode(() -> NodeCaValidator.check(apart, nodeCa)).doesNotThrowAnyException();
        assertThatCode(() -> NodeCaValidator.check(trusting(nodes.authority()).build(), nodeCa))
                .doesNotThrowAnyException();
    }
}
