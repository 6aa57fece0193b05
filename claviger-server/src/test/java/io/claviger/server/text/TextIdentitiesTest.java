package io.claviger.server.text;

import static io.claviger.server.AccessServer.identity;
import static io.claviger.server.AccessServer.password;
import static io.claviger.server.gate.Commands.revoke;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Event;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.server.AccessServer;
import io.claviger.server.TestWait;
import io.claviger.server.security.Security;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class TextIdentitiesTest {
    private static final String OPS = identity("ops", "*=admin");

    @TempDir
    Path directory;

    private static Wire connect(AccessServer server) {
        Wire client = new Wire(server.text());
        assertThat(client.ask(".auth,password:" + password("team"))).isEqualTo("ok");
        return client;
    }

    @Test
    void A4_withoutTheRole_aHolderGoesOn_andWaitersAreRefused() {
        try (AccessServer server = new AccessServer(directory, identity("team", "t*=lock"), OPS);
                TestConnection admin = server.administer("ops");
                Wire holder = connect(server);
                Wire single = connect(server);
                Wire session = connect(server)) {
            assertThat(holder.ask("lock,name:t1,client-id:cron")).isEqualTo("ok");
            assertThat(admin.lock("t1").orElseThrow().holders().get(0).label()).isEqualTo("team: cron");
            single.send("lock,name:t1,wait:300\n");
            session.ask(".session");
            session.send("lock,id:1,name:t1,wait:300\n");
            TestWait.until(() -> admin.waiting("t1") == 2);
            server.change(identity("team", "other=lock"), OPS);
            assertThat(single.line()).isEqualTo("err,not allowed");
            assertThat(session.line()).isEqualTo("err,not allowed,id:1");
            assertThat(holder.ask(".keepalive")).isEqualTo("alive");
            assertThat(holder.ask("release")).isEqualTo("released");
            assertThat(session.ask("lock,id:2,name:other")).startsWith("ok");
            server.change(OPS);
            assertThat(session.line()).isEqualTo("EOF");
        }
    }

    @Test
    void A5_aSessionBeyondTheLimitIsRefused() {
        try (AccessServer server =
                        new AccessServer(directory, identity("team", "t*=lock") + "  limits: {sessions: 1}\n");
                Wire first = connect(server);
                Wire second = connect(server)) {
            assertThat(first.ask("lock,name:t1")).isEqualTo("ok");
            assertThat(second.ask("lock,name:t2")).isEqualTo("err,not allowed");
        }
    }

    @Test
    void theSharedPasswordAdministers_unlessTheFileHasAnEntryForIt() {
        try (AccessServer server =
                        new AccessServer(directory, Security.builder().password("common"), config -> config, OPS);
                TestConnection shared = TestConnection.administer(server.text(), "common")) {
            assertThat(shared.apply(revoke("x"))).isInstanceOf(Event.Revoked.class);
            server.change(OPS, "shared:\n  allow: {'x': [lock]}\n");
            assertThat(shared.apply(revoke("x"))).asString().contains("shared may not unlock 'x'");
        }
    }

    @Test
    void aCertificateNamesAnIdentity_butAPasswordDecidesFirst() throws IOException {
        TestPki pki = new TestPki(directory);
        pki.serve(pki.issue("server"));
        Security.Builder tls =
                Security.builder().tls(pki.certificate(), pki.key()).clientCa(pki.authority());
        String host = "host:\n  certificates: [localhost]\n  allow: {'h*': [lock]}\n";
        try (AccessServer server =
                new AccessServer(directory, tls, config -> config, host, identity("team", "t*=lock"))) {
            String auth = ".auth,password:" + password("team");
            assertThat(lastAnswer(pki, server, "lock,name:h1")).isEqualTo("ok");
            assertThat(lastAnswer(pki, server, "lock,name:t1")).isEqualTo("err,not allowed");
            assertThat(lastAnswer(pki, server, auth, "lock,name:t1")).isEqualTo("ok");
            assertThat(lastAnswer(pki, server, auth, "lock,name:h2")).isEqualTo("err,not allowed");
            assertThat(lastAnswer(pki, server, ".auth,password:wrong")).isEqualTo("err,wrong password");
            // The common name counts only without a DNS name.
            server.change(host.replace("localhost", "client"));
            assertThat(lastAnswer(pki, server, "lock,name:h3")).isEqualTo("err,authentication required");
        }
    }

    private static String lastAnswer(TestPki pki, AccessServer server, String... lines) throws IOException {
        try (SSLSocket socket = pki.connect(pki.issue("client"), server.text().getPort())) {
            BufferedReader in =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            String response = "";
            for (String line : lines) {
                socket.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
                response = in.readLine();
            }
            return response;
        }
    }
}
