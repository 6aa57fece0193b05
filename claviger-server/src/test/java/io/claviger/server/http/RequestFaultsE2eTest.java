package io.claviger.server.http;

import static io.claviger.server.http.ApiClient.newRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.engine.LockMachine;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.http.ApiClient.Reply;
import io.claviger.testkit.FaultProxy;
import io.claviger.wire.ResourceShortage;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the HTTP API with clients that vanish, answers that are lost, and a disk that is full. */
@Tag("full")
class RequestFaultsE2eTest {
    private static final String TRY = "{'name':'a','ttl_seconds':3600}";
    private static final String WAIT = "{'name':'a','ttl_seconds':3600,'wait_seconds':0.001}";
    private static final String WAIT_WITH_MINIMUM = WAIT.replace("}", ",'at_least_seconds':100}");
    private static final Duration MOMENT = Duration.ofMillis(1);

    private static ApiClient client(InetSocketAddress address) {
        return new ApiClient(URI.create("http://127.0.0.1:" + address.getPort()));
    }

    private static String put(ApiClient api, String body, String expected) {
        String request = newRequest();
        assertThat(api.put(request, body).summary()).isEqualTo(expected);
        return request;
    }

    @Test
    void H3_aWaiterThatHasGoneBlocksTheLockForTenSeconds_notForItsLease() {
        try (TestServer server =
                TestServer.builder().withoutText().http().manualClock().start()) {
            ApiClient api = new ApiClient(server.httpUri());
            String holder = put(api, TRY, "200 held");
            String gone = put(api, WAIT, "429 queued");
            String next = put(api, WAIT, "429 queued");
            api.delete(holder);
            server.advance(Duration.ofSeconds(10).minus(MOMENT));
            assertThat(api.put(next, WAIT).summary()).isEqualTo("429 queued");
            server.advance(MOMENT);
            assertThat(api.put(next, WAIT).summary()).isEqualTo("200 held");

            assertThat(api.put(gone, WAIT).summary()).as("it starts anew").isEqualTo("429 queued");
            api.delete(next);
            assertThat(api.put(gone, WAIT).summary()).isEqualTo("200 held");
            assertThat(server.query(LockMachine::sessions).size()).isOne();
        }
    }

    @Test
    void H3_aWaiterThatStopsAskingLeavesAfter45Seconds() {
        try (TestServer server =
                TestServer.builder().withoutText().http().manualClock().start()) {
            ApiClient api = new ApiClient(server.httpUri());
            String holder = put(api, TRY, "200 held");
            String gone = put(api, WAIT, "429 queued");
            String asking = put(api, WAIT, "429 queued");
            server.advance(Duration.ofSeconds(45).minus(MOMENT));
            api.put(asking, WAIT);
            assertThat(api.get(gone).summary()).isEqualTo("429 queued");
            server.advance(MOMENT);
            assertThat(api.get(gone).summary()).isEqualTo("410 lost");
            api.delete(holder);
            assertThat(api.get(asking).summary()).isEqualTo("429 ready");
        }
    }

    @Test
    void H3_aWaiterThatHasGoneStartsNoMinimumTime() {
        try (TestServer server =
                TestServer.builder().withoutText().http().manualClock().start()) {
            ApiClient api = new ApiClient(server.httpUri());
            String holder = put(api, TRY, "200 held");
            String gone = put(api, WAIT_WITH_MINIMUM, "429 queued");
            api.delete(holder);
            assertThat(api.get(gone).summary()).isEqualTo("429 ready");
            server.advance(Duration.ofSeconds(10));
            String next = newRequest();
            takeAfterWait(api, next);

            assertThat(api.put(gone, WAIT_WITH_MINIMUM).summary())
                    .as("it starts anew")
                    .isEqualTo("429 queued");
            server.advance(Duration.ofSeconds(40));
            api.delete(next);
            // Now its place ends before its turn does.
            server.advance(Duration.ofSeconds(5));
            takeAfterWait(api, newRequest());
        }
    }

    private static void takeAfterWait(ApiClient api, String request) {
        assertThat(api.put(request, WAIT.replace("0.001", "20")).summary()).isIn("200 held", "429 ready");
        assertThat(api.put(request, WAIT).summary()).isEqualTo("200 held");
    }

    @Test
    void S15_aWaiterThatHasCollectedItsGrantKeepsItsMinimumTime() {
        try (TestServer server =
                TestServer.builder().withoutText().http().manualClock().start()) {
            ApiClient api = new ApiClient(server.httpUri());
            String holder = put(api, TRY, "200 held");
            String waiter = put(api, WAIT_WITH_MINIMUM, "429 queued");
            api.delete(holder);
            assertThat(api.put(waiter, WAIT_WITH_MINIMUM).summary()).isEqualTo("200 held");
            api.delete(waiter);
            server.advance(Duration.ofSeconds(99));
            put(api, TRY, "423 busy");
        }
    }

    @Test
    void S15_aWaiterThatHasMissedItsTurnEndsItsMinimumTimeWithItsRequest() {
        try (TestServer server =
                TestServer.builder().withoutText().http().manualClock().start()) {
            ApiClient api = new ApiClient(server.httpUri());
            String holder = put(api, TRY, "200 held");
            String late = put(api, WAIT_WITH_MINIMUM, "429 queued");
            api.delete(holder);
            server.advance(Duration.ofSeconds(11));
            assertThat(api.delete(late).summary()).isEqualTo("410 lost");
            put(api, TRY, "200 held");
        }
    }

    @Test
    void H2_H6_eachAnswerIsLostOnce_andThereIsOneGrantOneTokenAndOneWrite() {
        try (TestServer server = TestServer.builder().http().start();
                FaultProxy proxy = FaultProxy.to(server.http())) {
            ApiClient direct = new ApiClient(server.httpUri());
            ApiClient faulty = client(proxy.address());
            Consumer<Supplier<Reply>> unanswered = call -> {
                // After some bytes, so that the JDK does not repeat the call by itself.
                proxy.cutAfter(FaultProxy.Direction.TO_CLIENT, 20, FaultProxy.Ending.FIN);
                assertThatThrownBy(call::get).hasCauseInstanceOf(IOException.class);
            };
            Function<Supplier<Reply>, Reply> twice = call -> {
                unanswered.accept(call);
                return call.get();
            };
            String first = newRequest();
            String second = newRequest();
            long token = twice.apply(() -> faulty.put(first, TRY)).token();
            assertThat(twice.apply(() -> faulty.renew(first)).token()).isEqualTo(token);
            assertThat(twice.apply(() -> faulty.put(second, WAIT)).summary()).isEqualTo("429 queued");
            assertThat(server.lock("a").orElseThrow().waiting()).isOne();
            assertThat(twice.apply(() -> faulty.delete(first)).summary()).isEqualTo("410 released");
            unanswered.accept(() -> faulty.put(second, WAIT));
            long collected = direct.get(second).token();
            assertThat(faulty.put(second, WAIT).token()).isEqualTo(collected).isGreaterThan(token);
            assertThat(twice.apply(() -> faulty.delete(second)).summary()).isEqualTo("410 released");
            assertThat(server.lock("a")).isEmpty();

            String record = "record?key=a";
            Reply written = twice.apply(() -> faulty.put(record, "1", "If-None-Match", "*", "Idempotency-Key", "put"));
            assertThat(written.status()).isEqualTo(204);
            assertThat(direct.get(record).header("ETag")).isEqualTo(written.header("ETag"));
            assertThat(twice.apply(() -> faulty.delete(record, "Idempotency-Key", "delete"))
                            .status())
                    .isEqualTo(204);
        }
    }

    @Test
    void aFullDiskRefusesWhatIsNew_butHoldersRenewAndRelease(@TempDir Path data) {
        try (TestServer server =
                TestServer.builder().http().sequencer(Shortages.durable(data)).start()) {
            ApiClient api = client(server.http());
            String holder = put(api, TRY, "200 held");
            String waiter = put(api, WAIT.replace("}", ",'at_least_seconds':600}"), "429 queued");
            api.put("record?key=a", "1");
            Shortages.fill(server, ResourceShortage.DISK);

            put(api, WAIT, "507 disk_full");
            put(api, "{'name':'other'}", "507 disk_full");
            assertThat(api.put("record?key=a", "2").summary()).isEqualTo("507 disk_full");
            assertThat(api.put("record?key=a", "2", "Idempotency-Key", "k").summary())
                    .isEqualTo("507 disk_full");
            assertThat(api.get("record?key=a").summary()).isEqualTo("200 1");
            assertThat(api.renew(holder).summary()).isEqualTo("200 held");
            assertThat(api.delete(holder).status()).isEqualTo(204);
            assertThat(api.put(waiter, WAIT.replace("}", ",'at_least_seconds':600}"))
                            .summary())
                    .isEqualTo("507 disk_full");

            Shortages.free(server);
            put(api, TRY, "200 held");
        }
    }
}
