package io.claviger.examples.booking;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.examples.booking.Payments.Customer;
import io.claviger.examples.booking.Payments.Payment;
import io.claviger.test.TestLocks;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.http.HttpHeaders;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;

/** The examples of {@code docs/exactly-once.md}, through HTTP. */
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT, properties = "scheduling=false")
class BookingTest {
    @RegisterExtension
    static final TestLocks LOCKS = new TestLocks();

    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final AtomicBoolean LOSES_LOCK = new AtomicBoolean();
    private static final String LOCK = "booking/a/k";

    @TestConfiguration
    static class Locks {
        @Bean
        LockClient lockClient() {
            return LOCKS.client();
        }

        @Bean
        @Primary
        FakeProvider fakeProvider() {
            return new FakeProvider();
        }

        @Bean
        TransactionExecutionListener loss() {
            return new TransactionExecutionListener() {
                @Override
                public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
                    if (LOSES_LOCK.getAndSet(false)) {
                        LOCKS.lose(LOCK, LossReason.SERVER_UNREACHABLE);
                    }
                }
            };
        }
    }

    /** Charges once for each key, as real providers do, and can lose its response. */
    static class FakeProvider implements PaymentProvider {
        final Map<String, Boolean> charges = new HashMap<>();
        int calls;
        boolean timesOut;

        @Override
        public boolean charge(String idempotencyKey, String card, long cents) {
            calls++;
            boolean approved = charges.computeIfAbsent(idempotencyKey, key -> !card.equals("0000"));
            if (timesOut) {
                throw new UncheckedIOException(new SocketTimeoutException());
            }
            return approved;
        }
    }

    private final int port;
    private final JdbcClient database;

    BookingTest(@LocalServerPort int port, @Autowired JdbcClient database) {
        this.port = port;
        this.database = database;
    }

    @BeforeEach
    void reset() {
        LOCKS.reset();
        for (String table : List.of("booking", "outbox", "bonus", "payment", "review", "claviger_receipt")) {
            database.sql("DELETE FROM " + table).update();
        }
    }

    @Test
    void aRepetitionGetsTheFirstResponse_andAnotherUserHasOtherKeys() {
        String first = book("a", "k");
        assertThat(book("a", "k")).contains("tea").isEqualTo(first);
        assertThat(book("b", "k")).isNotEqualTo(first);
        assertThat(rows("booking")).isEqualTo(2);
        assertThat(rows("outbox")).isEqualTo(2);
    }

    @Test
    void aHeaderTellsARepetition() {
        for (String expected : List.of("false", "true")) {
            assertThat(post("a", "k", "tea").join().headers().firstValue("Idempotent-Replayed"))
                    .contains(expected);
        }
    }

    @Test
    void aCardIsChargedOnceDespiteATimeout_andADeclineIsKept(
            @Autowired Payments payments, @Autowired FakeProvider provider) {
        provider.timesOut = true;
        assertThatThrownBy(() -> payments.pay(new Customer(1, "4242"), "k", 4200))
                .isInstanceOf(UncheckedIOException.class);
        provider.timesOut = false;
        Payment paid = payments.pay(new Customer(1, "4242"), "k", 4200);
        assertThat(paid.approved()).isTrue();
        assertThat(payments.pay(new Customer(1, "5555"), "k", 4200)).isEqualTo(paid);
        assertThat(provider.charges).hasSize(1);

        Payment declined = payments.pay(new Customer(2, "0000"), "k", 4200);
        assertThat(declined.approved()).isFalse();
        assertThat(payments.pay(new Customer(2, "4242"), "k", 4200)).isEqualTo(declined);
        assertThat(provider.calls).isEqualTo(3);
        assertThat(rows("payment")).isEqualTo(2);
    }

    @Test
    void anOptionalKeyCoversOnlyTheClientsThatSendOne(@Autowired Reviews reviews) {
        for (String key : List.of("", "", "k", "k")) {
            reviews.add("a", key, 5);
        }
        assertThat(rows("review")).isEqualTo(3);
    }

    @Test
    void anInvalidKeyGets400() {
        assertThat(status(null, "tea")).isEqualTo(400);
        assertThat(status("", "tea")).isEqualTo(400);
        assertThat(status("k".repeat(256), "tea")).isEqualTo(400);
        assertThat(rows("booking")).isZero();
    }

    @Test
    void aKeyThatStaysLockedGets409() {
        Lease running = LOCKS.client().lock(LOCK).tryAcquire().orElseThrow();
        try (running) {
            CompletableFuture<HttpResponse<String>> duplicate = post("a", "k", "tea");
            await("the response").until(() -> {
                LOCKS.advance(Duration.ofSeconds(1));
                return duplicate.isDone();
            });
            assertThat(duplicate.join().statusCode()).isEqualTo(409);
        }
        assertThat(rows("booking")).isZero();
    }

    @Test
    void aReusedKeyGets422() {
        book("a", "k");
        assertThat(status("k", "coffee")).isEqualTo(422);
        assertThat(rows("booking")).isOne();
    }

    @Test
    void aLostLockGets503_andLeavesTheKeyUnused() {
        LOSES_LOCK.set(true);
        assertThat(status("k", "coffee")).isEqualTo(503);
        book("a", "k");
        assertThat(rows("booking")).isOne();
        assertThat(rows("outbox")).isOne();
    }

    @Test
    void aMessageThatIsSentTwiceIsHandledOnce(@Autowired Outbox outbox) {
        book("a", "k");
        outbox.send();
        // As after a crash between sending and deleting.
        database.sql("INSERT INTO outbox SELECT id, customer FROM booking").update();
        outbox.send();
        assertThat(rows("bonus")).isOne();
        assertThat(rows("outbox")).isZero();
    }

    @Test
    void trimmingFreesOnlyOldKeys(@Autowired ReceiptTrimmer trimmer) throws SQLException {
        String old = book("a", "old");
        database.sql("UPDATE claviger_receipt SET created = created - INTERVAL '91' DAY")
                .update();
        String recent = book("a", "recent");
        trimmer.trim();
        assertThat(book("a", "old")).isNotEqualTo(old);
        assertThat(book("a", "recent")).isEqualTo(recent);
    }

    private String book(String user, String key) {
        HttpResponse<String> response = post(user, key, "tea").join();
        assertThat(response.statusCode()).as(response.body()).isEqualTo(201);
        return response.body();
    }

    private int status(@Nullable String key, String item) {
        return post("a", key, item).join().statusCode();
    }

    private CompletableFuture<HttpResponse<String>> post(String user, @Nullable String key, String item) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/bookings"))
                .header("Authorization", "Basic " + HttpHeaders.encodeBasicAuth(user, "demo", null))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("{\"item\": \"" + item + "\"}"));
        if (key != null) {
            request.header("Idempotency-Key", key);
        }
        return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private int rows(String table) {
        return database.sql("SELECT count(*) FROM " + table)
                .query(Integer.class)
                .single();
    }
}
