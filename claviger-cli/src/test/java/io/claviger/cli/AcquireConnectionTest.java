package io.claviger.cli;

import static io.claviger.cli.HandleCommands.LOCK;
import static io.claviger.cli.HandleCommands.SILENT;
import static io.claviger.cli.HandleCommands.assertFails;
import static io.claviger.cli.HandleCommands.token;
import static io.claviger.fixtures.Await.await;
import static io.claviger.fixtures.server.Identities.identity;
import static io.claviger.fixtures.server.Identities.password;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.security.Security;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.FaultProxy.Direction;
import io.claviger.testkit.FaultProxy.Ending;
import io.claviger.testkit.internal.FreePorts;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code acquire}, {@code renew} and {@code release} with identities, faults of the network, and old servers. */
class AcquireConnectionTest {
    @TempDir
    private Path folder;

    private HandleCommands at(String url) {
        return new HandleCommands(url, folder.resolve("first.lock"));
    }

    @Test
    @Tag("full")
    void D2_theRoleLockSuffices_andOnlyItsIdentityCanUseAHandle() throws Exception {
        TestPki pki = new TestPki(folder);
        pki.serve(pki.issue("server", settings -> settings.addSanIpAddress("127.0.0.1")));
        try (TestServer server = TestServer.builder()
                .identities(
                        folder,
                        Security.builder().tls(pki.certificate(), pki.key()),
                        identity("ci", "deploy=lock"),
                        identity("other", "deploy=lock"),
                        identity("reader", "*=read"))
                .start()) {
            HandleCommands anyone = at(server.url()).with("CLAVIGER_TLS_CA", pki.authority());
            HandleCommands ci = anyone.with("CLAVIGER_PASSWORD", password("ci"));
            HandleCommands other = anyone.with("CLAVIGER_PASSWORD", password("other"));
            assertFails(anyone.acquire(), 125, "a password is required");
            assertFails(
                    anyone.other("reader.lock")
                            .with("CLAVIGER_PASSWORD", password("reader"))
                            .acquire(),
                    125,
                    "reader may not lock 'deploy'");
            long token = ci.held();

            String message = "the handle belongs to the identity 'ci', not to the identity 'other'";
            assertFails(other.release(), 125, message);
            assertFails(other.renew("1h"), 125, message);
            assertFails(other.acquire(), 2, message);

            assertThat(token(ci.renew("1h"))).isEqualTo(token);
            assertThat(ci.release()).isEqualTo(SILENT);
        }
    }

    @Test
    void A3_aWaiterThatLosesItsRoleIsRefused_andAHolderCanStillRelease() throws Exception {
        String ops = identity("ops", "*=admin");
        try (TestServer server = TestServer.builder()
                .identities(folder, ops, identity("ci", "deploy=lock"))
                .start()) {
            server.admin(password("ops"));
            HandleCommands ci = at(server.url()).with("CLAVIGER_PASSWORD", password("ci"));
            ci.held();
            InProcessCli waiter = ci.other("second.lock").startAcquire();
            await("it is queued").until(() -> server.waiters(LOCK) == 1);

            server.changeIdentities(ops, identity("ci", "build=lock"));

            assertFails(waiter.result(), 125, "ci may not lock 'deploy'");
            token(ci.renew("1h"));
            assertThat(ci.release()).isEqualTo(SILENT);
            assertThat(server.lock(LOCK)).isEmpty();
        }
    }

    @Test
    void D3_aRequestWhoseResponseIsLostTakesEffectOnce() throws Exception {
        try (TestServer server = TestServer.start();
                FaultProxy proxy = FaultProxy.to(server.text())) {
            HandleCommands commands = at("127.0.0.1:" + proxy.address().getPort());
            long token = commands.held("--no-wait");
            long ofAcquire = proxy.passedOn(Direction.TO_CLIENT);
            commands.release();
            long ofRelease = proxy.passedOn(Direction.TO_CLIENT) - ofAcquire;

            proxy.cutAfter(Direction.TO_CLIENT, ofAcquire - 1, Ending.RST);
            HandleCommands next = commands.other("second.lock");
            assertThat(next.held("--no-wait")).isEqualTo(token + 1);

            proxy.cutAfter(Direction.TO_CLIENT, ofRelease - 1, Ending.RST);
            assertThat(next.release()).isEqualTo(SILENT);
            assertThat(server.lock(LOCK)).isEmpty();
            // Each repetition has got the responses on a second connection.
            assertThat(proxy.passedOn(Direction.TO_CLIENT)).isGreaterThan(2 * (ofAcquire + ofRelease));
        }
    }

    @Test
    @Tag("full")
    void aLongOutageEndsTheWait_andALaterReleaseCleansUp() throws Exception {
        try (TestServer server = TestServer.builder().manualClock().start();
                FaultProxy proxy = FaultProxy.to(server.text())) {
            at(server.url()).held();
            HandleCommands far = at("127.0.0.1:" + proxy.address().getPort()).other("second.lock");
            InProcessCli waiter = far.startAcquire("--connect-timeout=500ms");
            await("it is queued").until(() -> server.waiters(LOCK) == 1);

            proxy.refuse();
            proxy.cut(Ending.RST);

            assertFails(waiter.result(), 125, "WARNING: the request was not withdrawn");
            proxy.heal();
            assertThat(far.release()).isEqualTo(SILENT);
            assertThat(server.waiters(LOCK)).isZero();
        }
    }

    @Test
    @Tag("full")
    void D1_theHolderAndTheWaiterSurviveARestart() throws Exception {
        try (TestServer server = TestServer.builder()
                .config(config -> config.textPort(FreePorts.next()))
                .dataDirectory(folder.resolve("data"))
                .start()) {
            HandleCommands holder = at(server.url());
            long token = holder.held();
            InProcessCli waiter = holder.other("second.lock").startAcquire();
            await("it is queued").until(() -> server.waiters(LOCK) == 1);

            server.restart();

            assertThat(token(holder.renew("1h"))).isEqualTo(token);
            assertThat(holder.release()).isEqualTo(SILENT);
            assertThat(token(waiter.result())).isGreaterThan(token);
        }
    }

    @Test
    void anOlderServerGetsNoRequestThatItDoesNotKnow_alsoAfterAFailover() throws Exception {
        try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            HandleCommands commands = at("127.0.0.1:" + port.getLocalPort());
            InProcessCli acquire = commands.startAcquire();
            try (RawSocket newer = accept(port, NativeProtocol.LEVEL)) {
                assertThat(nextFrame(newer)).singleElement().isInstanceOf(Request.OfDetached.class);
            }
            try (RawSocket older = accept(port, 2)) {
                assertThat(older.isEnd()).isTrue();
            }
            assertFails(acquire.result(), 125, "0.8.0 or newer", "Upgrade the server first");
            assertThat(commands.file()).doesNotExist();
        }
    }

    /** Accepts a client as a server of a level does. */
    private static RawSocket accept(ServerSocket port, int level) throws IOException {
        RawSocket client = new RawSocket(port.accept());
        assertThat(List.of(client.read(), client.read()))
                .containsExactly(NativeProtocol.FIRST_BYTE, NativeProtocol.VERSION);
        assertThat(nextFrame(client)).singleElement().isInstanceOf(Request.Administer.class);
        ByteWriter out = new ByteWriter();
        int begin = ServerFrame.begin(0, out);
        ServerFrame.write(new Response.Accepted(level), out);
        ServerFrame.end(begin, out);
        return client.send(out.toByteArray());
    }

    private static List<Request> nextFrame(RawSocket client) throws IOException {
        DataInputStream in = new DataInputStream(client.socket().getInputStream());
        return ClientFrame.read(new ByteReader(in.readNBytes(in.readInt())), 0, 0)
                .requests();
    }
}
