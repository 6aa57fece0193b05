package io.claviger.spring;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.UnavailableException;
import io.claviger.fixtures.server.TestServer;
import io.claviger.testkit.FaultProxy;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Tests which calls wait for the end of an outage. */
@Tag("full") // waits for real timeouts
@Timeout(120)
class OutageWaitTest {
    private final TestServer server = TestServer.start();
    private final FaultProxy proxy = FaultProxy.to(server.text());
    private final ApplicationContextRunner shop = new ApplicationContextRunner()
            .withUserConfiguration(Shop.class, Orders.class)
            .withPropertyValues(
                    "claviger.url=claviger://127.0.0.1:" + proxy.address().getPort() + "?connect-timeout=1s");

    OutageWaitTest() throws IOException {}

    @EnableAutoConfiguration
    static class Shop {}

    static class Orders {
        @Locked("order")
        public String pay() {
            return "paid";
        }

        @Locked(value = "order", maxWait = "2s")
        public String payBriefly() {
            return "paid";
        }
    }

    @BeforeEach
    void beginOutage() {
        proxy.refuse();
    }

    @AfterEach
    void stop() {
        proxy.close();
        server.close();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aListenerWaits(CapturedOutput log) {
        shop.run(context -> {
            CompletableFuture<String> message = CompletableFuture.supplyAsync(context.getBean(Orders.class)::pay);
            await().until(() -> log.getAll().contains("waits for the end of an outage"));
            proxy.heal();
            assertThat(message.join()).isEqualTo("paid");
        });
    }

    @Test
    void aWebRequestATransactionAndACallWithALimitFail() {
        shop.run(context -> {
            Orders orders = context.getBean(Orders.class);
            assertThatThrownBy(orders::payBriefly).isInstanceOf(UnavailableException.class);
            assertThatThrownBy(() -> context.getBean(TransactionTemplate.class).execute(status -> orders.pay()))
                    .isInstanceOf(UnavailableException.class);
            RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(new MockHttpServletRequest()));
            try {
                assertThatThrownBy(orders::pay).isInstanceOf(UnavailableException.class);
            } finally {
                RequestContextHolder.resetRequestAttributes();
            }
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withThePropertyEveryCallFails(boolean failsFast) {
        shop.withPropertyValues("claviger.fail-fast=" + failsFast)
                .run(context -> assertThatThrownBy(context.getBean(Orders.class)::pay)
                        .isInstanceOf(UnavailableException.class));
    }
}
