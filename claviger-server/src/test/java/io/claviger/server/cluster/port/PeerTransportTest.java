package io.claviger.server.cluster.port;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.ServerAddress;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.server.ClusterConfig;
import io.claviger.server.security.NodeTls;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.internal.FreePorts;
import io.netty.handler.ssl.SslContext;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Connects two nodes, and refuses programs that do not belong to their cluster. */
@Timeout(60)
class PeerTransportTest {
    @TempDir
    Path folder;

    private final List<PeerTransport> ports = new ArrayList<>();
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    private final ServerAddress address = freeAddress();

    PeerTransportTest() throws IOException {}

    private static ServerAddress freeAddress() throws IOException {
        return new ServerAddress("localhost", FreePorts.next());
    }

    private PeerTransport open(String peer, ServerAddress at, @Nullable NodeTls tls) throws IOException {
        PeerTransport port = new PeerTransport(new Member(peer, at), tls, ClusterConfig.DEFAULT_ELECTION_TIMEOUT);
        port.listen(question -> "answer to " + question, new Echo());
        ports.add(port);
        return port;
    }

    /** Answers each call with its request, except an empty one. */
    private final class Echo implements PeerTransport.RpcReceiver {
        @Override
        public void receive(String peer, byte[] request, Consumer<byte[]> response) {
            events.add(peer + " " + Arrays.toString(request));
            if (request.length > 0) {
                response.accept(request);
            }
        }

        @Override
        public void disconnected(String peer) {
            events.add(peer + " disconnected");
        }
    }

    @AfterEach
    void end() {
        ports.forEach(PeerTransport::close);
    }

    private PeerTransport member(String peer, ServerAddress at) throws IOException {
        PeerTransport port = open(peer, at, null);
        port.join("group");
        return port;
    }

    private CompletableFuture<byte[]> call(PeerTransport from, long millis, byte... request) {
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        from.call(new Member("a-1", address), request, millis, response);
        return response;
    }

    @Test
    void callsArriveInTheirOrder_andEachGetsItsOwnAnswer() throws Exception {
        member("a-1", address);
        PeerTransport other = member("b-1", freeAddress());
        List<CompletableFuture<byte[]>> responses = new ArrayList<>();
        for (byte i = 0; i < 100; i++) {
            call(other, 30_000);
            responses.add(call(other, 30_000, i));
        }
        for (byte i = 0; i < 100; i++) {
            assertThat(responses.get(i).get()).containsExactly(i);
            assertThat(List.of(events.take(), events.take())).containsExactly("b-1 []", "b-1 [" + i + "]");
        }
    }

    @Test
    void aLostConnectionFailsItsCalls_andTheNextCallConnectsAgain() throws Exception {
        PeerTransport node = member("a-1", address);
        PeerTransport other = member("b-1", freeAddress());
        CompletableFuture<byte[]> unanswered = call(other, 600_000);
        assertThat(events.take()).isEqualTo("b-1 []");
        node.close();
        ports.remove(node);
        assertThatThrownBy(unanswered::get).hasCauseInstanceOf(IOException.class);
        assertThat(arrives(other, "a-1")).isFalse();
        member("a-1", address);
        assertThat(arrives(other, "a-1")).isTrue();
    }

    @Test
    void aNodeHearsThatItsCallerIsGone() throws Exception {
        member("a-1", address);
        PeerTransport other = member("b-1", freeAddress());
        assertThat(arrives(other, "a-1")).isTrue();
        other.close();
        ports.remove(other);
        assertThat(List.of(events.take(), events.take())).containsExactly("b-1 [1]", "b-1 disconnected");
    }

    @Test
    void aCallWithoutAnAnswerEnds() throws Exception {
        member("a-1", address);
        assertThatThrownBy(call(member("b-1", freeAddress()), 1)::get).hasCauseInstanceOf(TimeoutException.class);
    }

    @Test
    void callsFollowAMemberToAnotherAddress() throws Exception {
        Member moved = new Member("a-1", freeAddress());
        member("a-1", moved.address());
        PeerTransport other = member("b-1", freeAddress());
        assertThat(arrives(other, "a-1")).isFalse();
        other.redirect(moved);
        assertThat(arrives(other, "a-1")).isTrue();
    }

    @Test
    void S12_aNodeOfTheFormerFormatIsRefused() throws Exception {
        member("a-1", address);
        try (Socket former = new Socket(address.host(), address.port())) {
            byte[] hello = "hgroup\nb-1\na-1".getBytes(UTF_8);
            former.getOutputStream()
                    .write(ByteBuffer.allocate(Integer.BYTES + hello.length)
                            .putInt(hello.length)
                            .put(hello)
                            .array());
            assertThat(former.getInputStream().read()).isEqualTo(-1);
        }
        assertThat(events).isEmpty();
    }

    private boolean arrives(PeerTransport from, String to) {
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        from.call(new Member(to, address), new byte[] {1}, 30_000, response);
        return response.handle((echo, failure) -> failure == null).join();
    }

    @Test
    void S12_aNodeTakesNoMessagesForTheFormerNodeAtItsAddress() throws Exception {
        PeerTransport node = open("a-1", address, null);
        PeerTransport other = open("b-1", freeAddress(), null);
        node.join("group");
        other.join("group");
        assertThat(arrives(other, "a-0")).isFalse();
        assertThat(arrives(other, "a-1")).isTrue();
    }

    @Test
    void aNodeTakesNoMessagesOfAnotherCluster() throws Exception {
        PeerTransport node = open("a-1", address, null);
        PeerTransport other = open("b-1", freeAddress(), null);
        other.join("other group");
        assertThat(arrives(other, "a-1")).isFalse();
        node.join("group");
        assertThat(arrives(other, "a-1")).isFalse();
    }

    @Test
    void aNodeAnswersOnlyCertificatesOfItsAuthority() throws Exception {
        NodeTls ours = identity("ours");
        PeerTransport node = open("a-1", address, ours);
        assertThat(node.query(address, "card", 2)).isEqualTo("answer to card");
        PeerTransport foreign = open("b-1", freeAddress(), identity("theirs"));
        assertThatThrownBy(() -> foreign.query(address, "card", 2))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("does not answer");
        PeerTransport plain = open("c-1", freeAddress(), null);
        assertThatThrownBy(() -> plain.query(address, "card", 2)).isInstanceOf(IOException.class);
    }

    @Test
    void L15_bothSidesOfAPortFollowANewCertificateAndCa() throws Exception {
        NodeTls followed = identity("ours");
        PeerTransport node = open("a-1", address, followed);
        ServerAddress other = freeAddress();
        PeerTransport renewed = open("b-1", other, identity("ours"));
        assertThatThrownBy(() -> node.query(other, "card", 30))
                .hasMessageContaining("not signed by a CA in this node's --node-ca");
        followed.reloadIfChanged();
        followed.reloadIfChanged();
        assertThat(node.query(other, "card", 30)).isEqualTo("answer to card");
        file("ours/ca.pem", "half a file");
        followed.reloadIfChanged();
        followed.reloadIfChanged();
        assertThat(renewed.query(address, "card", 30)).isEqualTo("answer to card");
    }

    @Test
    @Tag("full")
    void L15_aNodeKeepsItsCertificateIfTheOthersWouldRefuseTheNewOne() throws Exception {
        TestPki pki = new TestPki(folder);
        UnaryOperator<CertificateBuilder> good = node -> node.addSanDnsName("localhost");
        X509Bundle first = pki.issue("node", good);
        NodeTls tls = NodeTls.of(
                file("pem", first.getCertificatePEM()), file("key", first.getPrivateKeyPEM()), pki.authority());
        tls.checkFor("localhost", List.of("localhost"));
        Instant now = Instant.now();
        assertThat(takes(tls, pki.issue("node", node -> good.apply(node).addExtendedKeyUsageServerAuth())))
                .isFalse();
        assertThat(takes(tls, pki.issue("node", node -> good.apply(node).notAfter(now.minusSeconds(60)))))
                .isFalse();
        assertThat(takes(tls, pki.issue("node", node -> good.apply(node).notBefore(now.plusSeconds(3_600)))))
                .isFalse();
        assertThat(takes(tls, pki.issue("node", node -> node.addSanDnsName("other"))))
                .isFalse();
        assertThat(takes(tls, TestPki.selfSigned("node", good))).isFalse();
        assertThat(takes(tls, pki.issue("node", good))).isTrue();
    }

    private boolean takes(NodeTls tls, X509Bundle next) throws IOException {
        SslContext before = tls.accept();
        file("pem", next.getCertificatePEM());
        file("key", next.getPrivateKeyPEM());
        tls.reloadIfChanged();
        tls.reloadIfChanged();
        return !before.equals(tls.accept());
    }

    @Test
    @Tag("full")
    void aSlowHandshakeIsNotBegunAnew_andServesFurtherQuestions() throws Exception {
        NodeTls tls = identity("ours");
        open("a-1", address, tls).join("group");
        PeerTransport other = open("b-1", freeAddress(), tls);
        other.join("group");
        assertThat(other.query(address, "card", 30)).isEqualTo("answer to card");
        try (FaultProxy proxy = FaultProxy.to(new InetSocketAddress(address.host(), address.port()))) {
            ServerAddress slow = new ServerAddress("localhost", proxy.address().getPort());
            other.redirect(new Member("a-1", slow));
            proxy.hold(FaultProxy.Direction.TO_CLIENT);
            CompletableFuture<byte[]> echo = call(other, 30_000, (byte) 1);
            // Longer than a member's connection may be silent.
            assertThatThrownBy(() -> other.query(slow, "first", 4)).hasMessageContaining("within 4 s");
            proxy.heal();
            proxy.refuse();
            assertThat(other.query(slow, "second", 30)).isEqualTo("answer to second");
            assertThat(other.query(slow, "third", 30)).isEqualTo("answer to third");
            assertThat(echo.get()).containsExactly(1);
        }
    }

    @Test
    @Tag("full")
    void aLateAnswerIsNotTakenForTheNextOne() throws Exception {
        PeerTransport node = open("a-1", address, identity("ours"));
        try (FaultProxy proxy = FaultProxy.to(new InetSocketAddress(address.host(), address.port()))) {
            ServerAddress slow = new ServerAddress("localhost", proxy.address().getPort());
            assertThat(node.query(slow, "first", 30)).isEqualTo("answer to first");
            proxy.hold(FaultProxy.Direction.TO_CLIENT);
            assertThatThrownBy(() -> node.query(slow, "second", 1)).hasMessageContaining("within 1 s");
            CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS).execute(proxy::heal);
            assertThat(node.query(slow, "third", 30)).isEqualTo("answer to third");
        }
    }

    @Test
    void aCertificateWithoutTheHostIsExplained() throws Exception {
        ServerAddress unnamed = new ServerAddress("127.0.0.1", address.port());
        PeerTransport node = open("a-1", unnamed, identity("ours"));
        assertThatThrownBy(() -> node.query(unnamed, "card", 30))
                .hasMessageContainingAll("does not name its host", "certs renew");
    }

    private NodeTls identity(String authorityName) throws Exception {
        TestPki pki = new TestPki(Files.createDirectories(folder.resolve(authorityName)));
        pki.serve(pki.issue("node", node -> node.addSanDnsName("localhost")));
        return NodeTls.of(pki.certificate(), pki.key(), pki.authority());
    }

    private Path file(String name, String content) throws IOException {
        return Files.writeString(folder.resolve(name), content);
    }
}
