package io.claviger.server.text;

import static io.claviger.fixtures.Await.await;
import static io.claviger.fixtures.server.Identities.identity;
import static io.claviger.fixtures.server.Identities.password;
import static io.claviger.server.gate.Commands.revoke;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Event;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.security.Security;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class TextIdentitiesTest {
    private static final String OPS = identity("ops", "*=admin");

    @TempDir
    Path directory;

    private static RawSocket connect(TestServer server) {
        RawSocket client = new RawSocket(server.text());
        assertThat(client.ask(".auth,password:" + password("team"))).isEqualTo("ok");
        return client;
    }

    @Test
    void A4_withoutTheRole_aHolderGoesOn_andWaitersAreRefused() {
        try (TestServer server = TestServer.builder()
                        .identities(directory, identity("team", "t*=lock"), OPS)
                        .start();
                TestConnection admin = server.administer("ops");
                RawSocket holder = connect(server);
                RawSocket single = connect(server);
                RawSocket session = connect(server)) {
            assertThat(holder.ask("lock,name:t1,client-id:cron")).isEqualTo("ok");
            assertThat(admin.lock("t1").orElseThrow().holders().get(0).label()).isEqualTo("team: cron");
            single.send("lock,name:t1,wait:300\n");
            session.ask(".session");
            session.send("lock,id:1,name:t1,wait:300\n");
            await().until(() -> admin.waiting("t1") == 2);
            server.changeIdentities(identity("team", "other=lock"), OPS);
            assertThat(single.line()).isEqualTo("err,not allowed");
            assertThat(session.line()).isEqualTo("err,not allowed,id:1");
            assertThat(holder.ask(".keepalive")).isEqualTo("alive");
            assertThat(holder.ask("release")).isEqualTo("released");
            assertThat(session.ask("lock,id:2,name:other")).startsWith("ok");
            server.changeIdentities(OPS);
            assertThat(session.line()).isEqualTo("EOF");
        }
    }

    @Test
    void A5_aSessionBeyondTheLimitIsRefused() {
        try (TestServer server = TestServer.builder()
                        .identities(directory, identity("team", "t*=lock") + "  limits: {sessions: 1}\n")
                        .start();
                RawSocket first = connect(server);
                RawSocket second = connect(server)) {
            assertThat(first.ask("lock,name:t1")).isEqualTo("ok");
            assertThat(second.ask("lock,name:t2")).isEqualTo("err,not allowed");
        }
    }

    @Test
    void theSharedPasswordAdministers_unlessTheFileHasAnEntryForIt() {
        try (TestServer server = TestServer.builder()
                        .identities(directory, Security.builder().password("common"), OPS)
                        .start();
                TestConnection shared = TestConnection.administer(server.text(), "common")) {
            assertThat(shared.apply(revoke("x"))).isInstanceOf(Event.Revoked.class);
            server.changeIdentities(OPS, "shared:\n  allow: {'x': [lock]}\n");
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
        try (TestServer server = TestServer.builder()
                .identities(directory, tls, host, identity("team", "t*=lock"))
                .start()) {
            String auth = ".auth,password:" + password("team");
            assertThat(lastAnswer(pki, server, "lock,name:h1")).isEqualTo("ok");
            assertThat(lastAnswer(pki, server, "lock,name:t1")).isEqualTo("err,not allowed");
            assertThat(lastAnswer(pki, server, auth, "lock,name:t1")).isEqualTo("ok");
            assertThat(lastAnswer(pki, server, auth, "lock,name:h2")).isEqualTo("err,not allowed");
            assertThat(lastAnswer(pki, server, ".auth,password:wrong")).isEqualTo("err,wrong password");
            // The common name counts only without a DNS name.
            server.changeIdentities(host.replace("localhost", "client"));
            assertThat(lastAnswer(pki, server, "lock,name:h3")).isEqualTo("err,authentication required");
        }
    }

    private static String lastAnswer(TestPki pki, TestServer server, String... lines) throws IOException {
        try (RawSocket client =
                new RawSocket(pki.connect(pki.issue("client"), server.text().getPort()))) {
            String response = "";
            for (String line : lines) {
                response = client.ask(line);
            }
            return response;
        }
    }
}
