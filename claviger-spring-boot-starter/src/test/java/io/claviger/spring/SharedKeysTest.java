package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests the refusal of methods that would count as one job. */
class SharedKeysTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class))
            .withPropertyValues("claviger.url=local:start");

    static class Mail {
        @Locked(value = "mail", once = "v1")
        public String send() {
            return "sent";
        }
    }

    static class Alias {
        @Bean
        Object sender(Mail mail) {
            return mail;
        }
    }

    @Test
    void aBeanWithASecondNameIsLockedOnce() {
        runner.withBean("mail", Mail.class)
                .withUserConfiguration(Alias.class)
                .run(context ->
                        assertThat(context.getBean("sender", Mail.class).send()).isEqualTo("sent"));
    }

    static class FakeMail extends Mail {}

    @Test
    void aPrimaryBeanMayReplaceAnother() {
        runner.withBean("mail", Mail.class)
                .withBean("fake", FakeMail.class, FakeMail::new, bean -> bean.setPrimary(true))
                .run(context -> assertThat(context.getBean(Mail.class).send()).isEqualTo("sent"));
    }

    static class Orders {
        @Scheduled(cron = "0 0 3 * * *")
        @Locked(value = "${name}", oncePer = "day")
        public void export() {}

        @Scheduled(cron = "0 0 4 * * *")
        @Locked(value = "orders", oncePer = "schedule")
        public void archive() {}

        @Locked(value = "mail/{#invoice}", once = "{#invoice}")
        public void sendInvoice(long invoice) {}

        @Locked(value = "mail/{#refund}", once = "{#refund}")
        public void sendRefund(long refund) {}

        @Scheduled(fixedRate = 60_000)
        @Locked(value = "poll", skip = true, atLeast = "30s")
        public void pollShop() {}

        @Scheduled(fixedRate = 60_000)
        @Locked(value = "poll", skip = true, atLeast = "30s")
        public void pollBank() {}
    }

    abstract static class Import {
        @Locked(value = "import/{#tenant}", oncePer = "day")
        public void run(String tenant) {}
    }

    static class Prices extends Import {}

    static class Stock extends Import {}

    @Test
    void oneStartNamesAllMethodsThatCountAsOneJob() {
        List<String> mistakes = new ArrayList<>();
        runner.withPropertyValues("name=orders")
                .withBean(Orders.class)
                .withBean("prices", Prices.class)
                .withBean("stock", Stock.class)
                .withBean("morePrices", Prices.class)
                .run(context -> mistakes.addAll(LockedBeans.mistakes(context.getStartupFailure())));

        assertThat(mistakes)
                .allMatch(line -> line.contains("count as one job") && line.contains("its own name"))
                .satisfiesExactlyInAnyOrder(
                        line -> assertThat(line).contains("Orders.export", "Orders.archive", "'orders'"),
                        line -> assertThat(line).contains("Orders.sendInvoice", "Orders.sendRefund", "'mail/{#"),
                        line -> assertThat(line).contains("Orders.pollShop", "Orders.pollBank", "'poll'"),
                        line -> assertThat(line).contains("Prices.run", "Stock.run", "'import/{#tenant}'"),
                        line -> assertThat(line).contains("'prices'", "'morePrices'"));
    }

    static class Distinct {
        @Scheduled(cron = "0 0 3 * * *")
        @Locked(value = "data", oncePer = "day")
        public void nightly() {}

        @Scheduled(cron = "-")
        @Locked(value = "data", oncePer = "day")
        public void disabled() {}

        @Locked("data")
        public void extraRun() {}

        @Locked(value = "data", once = "v1")
        public void firstMigration() {}

        @Locked(value = "data", once = "v2")
        public void secondMigration() {}

        @Locked(value = "data", once = "invoice/{#id}")
        public void invoice(long id) {}

        @Locked(value = "data", once = "refund/{#id}")
        public void refund(long id) {}
    }

    @Test
    void methodsThatOnlyTakeTurnsAreAccepted() {
        runner.withBean(
                        "distinct",
                        Distinct.class,
                        Distinct::new,
                        bean -> bean.setScope(BeanDefinition.SCOPE_PROTOTYPE))
                .run(context -> assertThat(context.getBean("distinct")).isNotSameAs(context.getBean("distinct")));
    }
}
