package spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.claviger.spring.IdempotencyKeyReusedException;
import io.claviger.spring.Idempotent;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import lombok.AllArgsConstructor;
import lombok.Builder;
import lombok.Data;
import lombok.EqualsAndHashCode;
import lombok.NoArgsConstructor;
import lombok.Value;
import lombok.experimental.SuperBuilder;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.annotation.Transactional;

/** The keys, requests and results of idempotent methods that Lombok has written, with Boot's own mapper. */
@SpringBootTest(properties = {
    "claviger.url=local:lombok",
    "spring.jackson.default-property-inclusion=non_null",
    "spring.datasource.hikari.connection-init-sql=" + Shop.RECEIPTS
})
@Import(LombokTest.Payments.class)
class LombokTest {
    @Value
    public static class UserId {
        UUID value;
    }

    @Data
    @NoArgsConstructor
    @AllArgsConstructor
    @JsonIgnoreProperties("arrived")
    public static class Order {
        private String eMail;
        private long arrived;
    }

    @Value
    @Builder
    @AllArgsConstructor(onConstructor_ = @JsonCreator)
    public static class Invoice {
        UUID id;
        Instant sent;
        BigDecimal total;
    }

    @Data
    @SuperBuilder
    @NoArgsConstructor
    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Card.class))
    public abstract static class Payment {
        private UUID id;
        private String note;
    }

    @Data
    @SuperBuilder
    @NoArgsConstructor
    @EqualsAndHashCode(callSuper = true)
    public static class Card extends Payment {
        private long amount;
        private boolean isSettled;
    }

    static class Payments {
        private static Card card() {
            return Card.builder().id(UUID.randomUUID()).amount(4200).isSettled(true).build();
        }

        @Idempotent(value = "invoice/{#user}", request = "#order", ignore = "arrived")
        @Transactional
        public Invoice invoice(UserId user, Order order) {
            return new Invoice(UUID.randomUUID(), Instant.now(), new BigDecimal("42.00"));
        }

        @Idempotent("optional/{#user}")
        @Transactional
        public Optional<Payment> optional(UserId user) {
            return Optional.of(card());
        }

        @Idempotent("list/{#user}")
        @Transactional
        public List<Payment> list(UserId user) {
            return List.of(card(), card());
        }
    }

    @Test
    void aRepetitionEqualsTheFirstResult(@Autowired Payments payments) {
        UserId user = new UserId(UUID.randomUUID());
        List<Supplier<Object>> calls = List.of(
                () -> payments.invoice(user, new Order("ann", System.nanoTime())),
                () -> payments.optional(user),
                () -> payments.list(user));
        for (Supplier<Object> call : calls) {
            Object first = call.get();
            assertThat(call.get()).isEqualTo(first).isNotSameAs(first);
        }
        assertThatThrownBy(() -> payments.invoice(user, new Order("bob", 0))).isInstanceOf(IdempotencyKeyReusedException.class);
    }
}
