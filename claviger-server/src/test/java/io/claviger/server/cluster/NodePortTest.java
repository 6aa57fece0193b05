package io.claviger.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.net.Transport;
import io.netty.channel.EventLoopGroup;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Connects two nodes, and refuses programs that do not belong to their cluster. */
class NodePortTest {
    @TempDir
    Path folder;

    private final EventLoopGroup loop = Transport.newLoops(1, "test");
    private final ServerAddress address = freeAddress();

    NodePortTest() throws IOException {}

    private static ServerAddress freeAddress() throws IOException {
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return new ServerAddress("localhost", free.getLocalPort());
        }
    }

    private NodePort open(String peer, ServerAddress at, @Nullable NodeTls tls) throws IOException {
        return new NodePort(
                peer,
                at,
                loop,
                tls,
                question -> "answer to " + question,
                (sender, request, answer) -> answer.accept(request));
    }

    @AfterEach
    void end() {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    private boolean arrives(NodePort from, String to) {
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        from.call(new Member(to, address), new byte[] {1}, 30_000, answer);
        return answer.handle((echo, failure) -> failure == null).join();
    }

    @Test
    void S12_aNodeTakesNoMessagesForTheFormerNodeAtItsAddress() throws Exception {
        NodePort node = open("a-1", address, null);
        NodePort other = open("b-1", freeAddress(), null);
        node.join("group");
        other.join("group");
        assertThat(arrives(other, "a-0")).isFalse();
        assertThat(arrives(other, "a-1")).isTrue();
    }

    @Test
    void aNodeTakesNoMessagesOfAnotherCluster() throws Exception {
        NodePort node = open("a-1", address, null);
        NodePort other = open("b-1", freeAddress(), null);
        other.join("other group");
        assertThat(arrives(other, "a-1")).isFalse();
        node.join("group");
        assertThat(arrives(other, "a-1")).isFalse();
    }

    @Test
    void aNodeAnswersOnlyCertificatesOfItsAuthority() throws Exception {
        NodeTls ours = identity("ours");
        NodePort node = open("a-1", address, ours);
        assertThat(node.ask(address, "card", 2)).isEqualTo("answer to card");
        NodePort foreign = open("b-1", freeAddress(), identity("theirs"));
        assertThatThrownBy(() -> foreign.ask(address, "card", 2))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("does not answer");
        NodePort plain = open("c-1", freeAddress(), null);
        assertThatThrownBy(() -> plain.ask(address, "card", 2)).isInstanceOf(IOException.class);
    }

    private NodeTls identity(String authorityName) throws Exception {
        X509Bundle authority =
                certificate(authorityName).setIsCertificateAuthority(true).buildSelfSigned();
        X509Bundle node = certificate("node").addSanDnsName("localhost").buildIssuedBy(authority);
        return NodeTls.of(new ClusterConfig.NodeTls(
                file(authorityName + ".pem", node.getCertificatePathPEM()),
                file(authorityName + ".key", node.getPrivateKeyPEM()),
                file(authorityName + ".ca", authority.getCertificatePEM())));
    }

    private static CertificateBuilder certificate(String name) {
        return new CertificateBuilder().ecp256().subject("CN=" + name);
    }

    private Path file(String name, String content) throws IOException {
        return Files.writeString(folder.resolve(name), content);
    }
}
