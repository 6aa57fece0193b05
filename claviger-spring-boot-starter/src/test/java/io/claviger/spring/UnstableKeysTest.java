package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.security.Principal;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.transaction.annotation.Transactional;

/** Tests that an object whose text may show its state is no part of a name or a key. */
class UnstableKeysTest extends WithReceipts {
    static class Customer {
        public final long id = 7;
        public long balance = 100;

        @Override
        public String toString() {
            return "Customer(id=" + id + ", passwordHash=s3cret, balance=" + balance + ")";
        }
    }

    static class Wrapper {
        private final Object value;

        Wrapper(Object value) {
            this.value = value;
        }

        @Override
        public String toString() {
            return value.toString();
        }
    }

    record Order(Customer customer, Wrapper id) {}

    record Single(Object content) {}

    static class Declared {
        @Idempotent("a/{#user}/{#key}")
        @Transactional
        public void ofEntity(Customer user, String key) {}

        @Idempotent("b/{#order.customer}")
        @Transactional
        public void ofProperty(Order order) {}

        @Locked("c/{#p0}")
        public void ofName(Customer user) {}

        @Locked(value = "d", once = "{#user}")
        public void ofJob(Customer user) {}

        @Idempotent("e/{#user.id}/{#order.id}/{#login.username}/{#principal}")
        @Transactional
        public void correct(Customer user, Order order, UserDetails login, TestingAuthenticationToken principal) {}
    }

    @Test
    void oneStartNamesEachMethodWithBothRemedies() {
        bare.withBean(Declared.class)
                .run(context -> assertThat(LockedBeans.mistakes(context.getStartupFailure()))
                        .allMatch(line -> line.contains("runs finished keys again"))
                        .satisfiesExactlyInAnyOrder(
                                line -> assertThat(line)
                                        .containsSubsequence("ofEntity", "#user.toString()", "#user.id"),
                                line -> assertThat(line).contains("ofProperty", "#order.customer.id"),
                                line -> assertThat(line).contains("ofName", "#p0.id"),
                                line -> assertThat(line).contains("ofJob", "#user.id")));
    }

    static class Untyped {
        @Idempotent("a/{#part}")
        @Transactional
        public void request(Object part) {}

        @Idempotent("b/{#part.toString()}")
        @Transactional
        public void asText(Object part) {}

        @Locked("c/{#part}")
        public void locked(Object part) {}

        @Locked("{'d/' + #part}")
        public void joined(Object part) {}
    }

    private static void assertRefused(Runnable call, String remedy) {
        assertThatThrownBy(call::run)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(remedy)
                .hasMessageNotContaining("s3cret");
    }

    @Test
    void O34_aCallRefusesWhatNoDeclarationShows() {
        bare.withBean(Untyped.class).run(context -> {
            Untyped bean = context.getBean(Untyped.class);
            UserDetails login = User.withUsername("ann").password("s3cret").build();
            for (Object part : List.of(new Customer(), new Wrapper(new Customer()), login, Date.from(Instant.EPOCH))) {
                assertRefused(() -> bean.request(part), "#part.toString()");
                assertRefused(() -> bean.locked(part), "#part.toString()");
                assertRefused(() -> bean.locked(List.of(part)), "#part.toString()");
                assertRefused(() -> bean.joined(part), ".toString()");
                assertRefused(() -> context.getBean(ClavigerLockRegistry.class).obtain(part), "key.toString()");
            }
            assertRefused(
                    () -> bean.request(Optional.of(new Single(new Customer()))), "#part.get().content.toString()");
            assertRefused(() -> bean.request(new TestingAuthenticationToken(new Customer(), "")), "#part.principal.id");
            assertThatThrownBy(() -> bean.locked(Set.of(new Customer()))).hasMessageNotContaining("toString");
            assertThatThrownBy(() -> bean.joined(List.of(new Customer()))).hasMessageContaining("Use an ID");
            assertThat(direct.queryForList("SELECT id FROM claviger_receipt")).isEmpty();
        });
    }

    @Test
    void O34_valuesKeepTheirTexts() {
        bare.withBean(Untyped.class).run(context -> {
            Untyped bean = context.getBean(Untyped.class);
            for (Object part : List.of("a", 1L, new UUID(0, 1), LocalDate.EPOCH, new Wrapper(2), Thread.State.NEW)) {
                bean.request(part);
                bean.locked(part);
                bean.joined(part);
            }
            bean.request((Principal) () -> "ann");
            bean.request(new TestingAuthenticationToken(
                    User.withUsername("bob").password("").build(), ""));
            bean.request(new TestingAuthenticationToken(new Wrapper("eve"), ""));
            bean.asText(new Customer());
            assertThat(direct.queryForList("SELECT run_key FROM claviger_receipt", String.class))
                    .containsExactlyInAnyOrder(
                            "a",
                            "1",
                            "00000000-0000-0000-0000-000000000001",
                            "1970-01-01",
                            "2",
                            "NEW",
                            "ann",
                            "bob",
                            "eve",
                            "Customer%28id%3D7%2C+passwordHash%3Ds3cret%2C+balance%3D100%29");
        });
    }
}
