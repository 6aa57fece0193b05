package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.event.EventListener;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.annotation.Transactional;

/** Tests that a user does not get the result of another one through a key that lacks the user. */
class UsersOfReceiptsTest extends WithReceipts {
    private final ApplicationContextRunner shop = bare.withBean(Shop.class);

    static class Shop {
        @Idempotent(value = "card/{#key}", request = "null")
        @Transactional
        public String own(String key, String result) {
            return result;
        }

        @Idempotent(value = "refund/{#key}", request = "null", anyUser = true)
        @Transactional
        public String shared(String key, String result) {
            return result;
        }

        @Idempotent(value = "booking/{#user}/{#key}", request = "null")
        @Transactional
        public String named(String user, String key, String result) {
            return result;
        }

        @EventListener
        @Idempotent("event/{#id}")
        @Transactional
        public void listen(UUID id) {}
    }

    private static void logIn(Object user) {
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken(user, ""));
    }

    private static void becomeAnonymous() {
        SecurityContextHolder.getContext()
                .setAuthentication(
                        new AnonymousAuthenticationToken("key", "guest", AuthorityUtils.createAuthorityList("NONE")));
    }

    @AfterEach
    void logOut() {
        SecurityContextHolder.clearContext();
    }

    private List<String> receipts() {
        return direct.query(
                "SELECT CONCAT(id, UTF8TOSTRING(result)) FROM claviger_receipt", (row, number) -> row.getString(1));
    }

    @Test
    void O34_onlyItsUserGetsAResult() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            logIn("ann");
            bean.own("k", "of ann");
            assertThat(bean.own("k", "again")).isEqualTo("of ann");
            for (Runnable other : List.<Runnable>of(() -> logIn("bob"), UsersOfReceiptsTest::becomeAnonymous)) {
                other.run();
                assertThatThrownBy(() -> bean.own("k", "other"))
                        .isInstanceOf(IdempotencyKeyReusedException.class)
                        .hasMessageContaining("anyUser = true");
            }
            logOut();
            assertThat(bean.own("k", "of a job")).isEqualTo("of ann");
        });
    }

    @Test
    void theFixtureWithAUserIsRead_andWritten() {
        shop.run(context -> {
            logIn("ann");
            context.getBean(Shop.class).own("k", "of ann");
            List<String> written = receipts();
            direct.update("DELETE FROM claviger_receipt");
            direct.execute("RUNSCRIPT FROM 'classpath:idempotent-2.sql'");
            assertThat(receipts()).isEqualTo(written);
            assertThat(context.getBean(Shop.class).own("k", "again")).isEqualTo("of ann");
        });
    }

    @Test
    void sharedKeysEventsGuestsAndKeysWithTheUserKeepTheFirstForm() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            becomeAnonymous();
            bean.own("k", "of a guest");
            logIn("ann");
            assertThat(bean.own("k", "again")).isEqualTo("of a guest");
            bean.shared("k", "by ann");
            bean.named("ann", "k", "for ann");
            context.publishEvent(new UUID(0, 1));
            logIn("bob");
            assertThat(bean.shared("k", "by bob")).isEqualTo("by ann");
            context.publishEvent(new UUID(0, 1));
            assertThat(receipts()).hasSize(4).allMatch(text -> text.contains("idempotent-1 -"));
        });
    }

    @Test
    void O34_aNumberInTheKeyDoesNotStandForAUser() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            for (List<String> users :
                    List.of(List.of("3", "7", "7"), List.of("8", "9", "8"), List.of("ann", "bob", "bob"))) {
                logIn(users.get(0));
                bean.own(users.get(2), "secret");
                logIn(users.get(1));
                assertThatThrownBy(() -> bean.own(users.get(2), "other"))
                        .isInstanceOf(IdempotencyKeyReusedException.class);
            }
        });
    }

    static class ApiClient {
        final long id = 7;
    }

    @Test
    void O34_aUserWithoutALastingNameMustBeInTheKey() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            for (Object user :
                    List.of(new UnstableKeysTest.Customer(), new ApiClient(), Map.of("sub", "7", "exp", 1))) {
                logIn(user);
                assertThatThrownBy(() -> bean.own("k", "secret")).hasMessageContaining("implement Principal");
                assertThat(bean.named("7", "k", user.toString())).startsWith("Customer");
            }
            assertThat(receipts()).hasSize(1);
        });
    }
}
