package io.claviger.server.http;

import static io.claviger.server.http.ApiClient.newRequest;
import static io.claviger.server.text.TextClients.tryByText;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.claviger.fixtures.server.TestServer;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that each route that confirms a renewal has made it, on a server whose clock the test moves. */
class HttpRenewalsTest {
    private static final String LOCK = "{'name':'a','ttl_seconds':10}";

    private final TestServer server = TestServer.builder().http().manualClock().start();

    @AfterEach
    void stop() {
        server.close();
    }

    /** Renews the lock one second before its lease of 10 s ends. */
    private void assertKeepsTheLockFor(int seconds, Runnable renewal) {
        server.advance(Duration.ofSeconds(9));
        renewal.run();
        server.advance(Duration.ofSeconds(seconds - 1));
        assertThat(tryByText(server, "a")).isNotEqualTo("ok");
        server.advance(Duration.ofSeconds(2));
        assertThat(tryByText(server, "a")).isEqualTo("ok");
    }

    @Test
    void S6_aRenewalRestartsTheLease() {
        ApiClient api = new ApiClient(server.httpUri());
        String request = newRequest();
        api.put(request, LOCK);
        assertKeepsTheLockFor(10, () -> assertThat(api.renew(request).summary()).isEqualTo("200 held"));
    }

    @Test
    void S6_aRepeatedRequestRestartsTheLease() {
        ApiClient api = new ApiClient(server.httpUri());
        String request = newRequest();
        api.put(request, LOCK);
        assertKeepsTheLockFor(
                10, () -> assertThat(api.put(request, LOCK).summary()).isEqualTo("200 held"));
    }

    @Test
    void H3_aWaiterThatRepeatsItsRequestKeepsItsPosition() {
        ApiClient api = new ApiClient(server.httpUri());
        api.put(newRequest(), "{'name':'a','ttl_seconds':3600}");
        String waiter = newRequest();
        for (int call = 0; call < 2; call++) {
            assertThat(api.put(waiter, "{'name':'a','wait_seconds':0.001}").summary())
                    .isEqualTo("429 queued");
            server.advance(Duration.ofSeconds(40));
        }
        assertThat(server.waiters("a")).isOne();
    }

    @ParameterizedTest
    @CsvSource({"/v1/renew, 5", "/v1/renew, 20", "/v1/refreshlock, 10"})
    void S6_aRenewalOfLdlmRestartsTheTimeout(String path, int seconds) {
        RestClient holder = RestClient.session(server);
        JsonObject lock = holder.ask("/v1/lock", "{\"name\":\"a\",\"lock_timeout_seconds\":10}");
        String renewal = "{\"name\":\"a\",\"key\":" + lock.get("key") + ",\"lock_timeout_seconds\":" + seconds + "}";
        assertKeepsTheLockFor(
                seconds, () -> assertThat(holder.ask(path, renewal)).isEqualTo(lock));
    }
}
