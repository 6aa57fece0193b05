package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.entity.Task;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import io.claviger.server.ServerStartException.Reason;
import io.claviger.server.http.route.HttpLimits;
import io.claviger.server.limits.Backlog;
import io.claviger.server.limits.ConnectionLimiter;
import io.claviger.spi.TimeSource;
import io.claviger.test.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Promise;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.eclipse.jetty.util.thread.Scheduler;
import org.junit.jupiter.api.Test;

/** Tests the HTTP front as a part of the server: its threads, its connections, and how it closes. */
class HttpFrontE2eTest {
    private static final Duration ARRIVAL = Duration.ofHours(1);

    private static ServerConfig.Builder httpOnly(int port) {
        return ServerConfig.builder()
                .textPort(ServerConfig.OFF)
                .grpcPort(ServerConfig.OFF)
                .httpPort(port);
    }

    @Test
    void anAddressInUseIsSaid() throws Exception {
        try (TestServer server = TestServer.builder().http().withoutConsole().start()) {
            int port = server.http().getPort();
            assertThatThrownBy(() -> ClavigerServer.start(httpOnly(port).build()))
                    .isInstanceOfSatisfying(
                            ServerStartException.class,
                            refused -> assertThat(refused.reason()).isEqualTo(Reason.ADDRESS_IN_USE))
                    .hasMessage("cannot open the HTTP listener on 127.0.0.1:" + port + ": address already in use");
            assertThat(RestClient.session(server).lock("a")).isNotEmpty();
        }
    }

    @Test
    void aPortIsFreeAgainAfterTheClose() throws Exception {
        TestServer first = TestServer.start(httpOnly(0).build());
        int port = first.http().getPort();
        assertThat(first.server().fronts().get(0).front()).isEqualTo("HTTP");
        first.close();
        first.close();
        TestServer.start(httpOnly(port).build()).close();
    }

    @Test
    void aServerClosesWithoutWaitingForIdleConnections() throws Exception {
        TestServer server = TestServer.start(httpOnly(0).build());
        List<RawSocket> idle = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            idle.add(new RawSocket(server.http()));
            assertThat(idle.get(i).post("/v1/lock", "", "").response().status()).isEqualTo(401);
        }
        long begin = System.nanoTime();
        server.close();
        assertThat(Duration.ofNanos(System.nanoTime() - begin))
                .as("the connections have not reached their idle timeout")
                .isLessThan(HttpLimits.IDLE_TIMEOUT.dividedBy(2));
        assertThat(idle).allMatch(RawSocket::isEnd);
        await().until(() -> threads() == 0);
    }

    private static long threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("claviger-http"))
                .count();
    }

    @Test
    void onlyTheSlowAreClosed() throws Exception {
        VirtualTime time = new VirtualTime();
        Scheduler timers = new ScheduledExecutorScheduler() {
            @Override
            public Task schedule(Runnable task, long delay, TimeUnit unit) {
                if (unit.toNanos(delay) != ARRIVAL.toNanos()) {
                    return super.schedule(task, delay, unit);
                }
                TimeSource.Timer timer = time.schedule(task, ARRIVAL.toNanos());
                return () -> {
                    timer.cancel();
                    return true;
                };
            }
        };
        Server jetty = new Server(null, timers, null);
        ServerConnector listener = new ServerConnector(
                jetty,
                new LimitedHttpConnectionFactory(
                        new HttpConfiguration(), new ConnectionLimiter(100, false), new Backlog(), ARRIVAL));
        listener.setHost("127.0.0.1");
        jetty.addConnector(listener);
        jetty.setHandler(new Repeater());
        jetty.start();
        int port = listener.getLocalPort();
        try (RawSocket mute = new RawSocket(port);
                RawSocket header = new RawSocket(port);
                RawSocket body = new RawSocket(port);
                RawSocket served = new RawSocket(port)) {
            header.send("GET / HTTP/1.1\r\nX: ");
            body.send("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\n");
            await("a timer for each connection").until(() -> time.pending() == 4);
            for (int i = 0; i < 20; i++) {
                header.trySend("x");
                body.trySend("x");
                assertThat(served.post("/", "", "abc").response().body()).isEqualTo("abc");
                time.advance(ARRIVAL.dividedBy(20));
            }
            assertThat(mute.isEnd()).isTrue();
            assertThat(header.isEnd()).isTrue();
            assertThat(body.isEnd()).isTrue();
            time.advance(ARRIVAL.multipliedBy(2));
            assertThat(served.post("/", "", "abc").response().body()).isEqualTo("abc");
        } finally {
            jetty.stop();
        }
    }

    /** Answers with the body of the request as soon as the body is complete. */
    private static final class Repeater extends Handler.Abstract {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            Content.Source.asByteBuffer(
                    request,
                    Promise.from(body -> response.write(true, body, callback), closed -> callback.succeeded()));
            return true;
        }
    }

    @Test
    void L3_whateverClientsDoTheirSessionsFreeAll() throws Exception {
        try (TestServer server = TestServer.builder().http().withoutConsole().start()) {
            for (int round = 0; round < 10; round++) {
                RestClient client = RestClient.session(server);
                List<RawSocket> all = new ArrayList<>();
                for (int i = 0; i < 50; i++) {
                    RawSocket raw = new RawSocket(server.http());
                    all.add(raw.post("/v1/lock", client.cookie(), "{\"name\":\"n" + i % 5 + "\"}"));
                    if ((i + round) % 3 == 0) {
                        raw.reset();
                    }
                }
                all.forEach(RawSocket::close);
                assertThat(client.send("DELETE", "/session", "").statusCode()).isEqualTo(200);
                for (int i = 0; i < 5; i++) {
                    assertThat(server.lock("n" + i)).isEmpty();
                }
            }
            assertThat(RestClient.session(server).lock("alive")).isNotEmpty();
        }
    }
}
