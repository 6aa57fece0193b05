package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.LossReason;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.PropertySourcesPlaceholderConfigurer;
import org.springframework.core.annotation.AliasFor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.ThrowingSupplier;

/** Tests which calls of an idempotent method count as repetitions, and how the caller and the metrics learn that. */
@ExtendWith(OutputCaptureExtension.class)
class RepetitionsTest extends WithReceipts {
    private final ApplicationContextRunner shop = bare.withBean(Shop.class, () -> new Shop(faulty));

    record Booking(String item, @JsonIgnore long arrived) {}

    /** Its member has the name of one of {@link Idempotent}. */
    @Idempotent("event/{#key}")
    @EventListener
    @Retention(RetentionPolicy.RUNTIME)
    @interface Listener {
        @AliasFor(annotation = EventListener.class)
        String condition() default "false";
    }

    static class Shop {
        private final JdbcTemplate database;

        Shop(DataSource source) {
            this.database = new JdbcTemplate(source, true);
        }

        @Idempotent(value = "invoice/{#key}", request = "#booking", ignore = "arrived", maxWait = "0s")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public String book(int key, Booking booking, Callable<String> rest) throws Exception {
            database.update("INSERT INTO charge VALUES (7)");
            return rest.call();
        }

        @Idempotent(value = "order/{#key}", condition = "#key != null && !#key.isEmpty()")
        @Locked("stock")
        @Transactional
        public List<String> order(@Nullable String key) {
            database.update("INSERT INTO charge VALUES (7)");
            return CurrentLeases.get().stream().map(Lease::name).toList();
        }

        @Idempotent(value = "mistake/{#key}", condition = "#key")
        @Transactional
        public void mistake(String key) {}

        @Listener
        @Transactional
        public void listen(int key) {
            database.update("INSERT INTO charge VALUES (7)");
        }
    }

    private static IdempotentResult<String> book(Shop bean, int key, String item, Callable<String> rest)
            throws Exception {
        return IdempotentResult.of(() -> bean.book(key, new Booking(item, System.nanoTime()), rest));
    }

    @Test
    void O34_aRetryMayDifferInAnIgnoredComponent() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            assertThat(bean.book(1, new Booking("tea", 1), () -> "a")).isEqualTo("a");
            assertThat(bean.book(1, new Booking("tea", 2), () -> "b")).isEqualTo("a");
            assertThatThrownBy(() -> bean.book(1, new Booking("rum", 1), () -> "c"))
                    .isInstanceOf(IdempotencyKeyReusedException.class);
        });
    }

    @Test
    void theFixtureOfASecondHashIsRead() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            direct.execute("RUNSCRIPT FROM 'classpath:idempotent-1-second-hash.sql'");
            assertThat(bean.book(1, new Booking("tea", 2), () -> "b")).isEqualTo("a");
            assertThatThrownBy(() -> bean.book(1, new Booking("rum", 1), () -> "c"))
                    .isInstanceOf(IdempotencyKeyReusedException.class);
        });
    }

    @Test
    void O37_theCallerAndTheCountersTellARepetition(CapturedOutput log) {
        MeterRegistry meters = new SimpleMeterRegistry();
        shop.run(context -> {
            context.getBean("clavigerIdempotentMetrics", MeterBinder.class).bindTo(meters);
            Shop bean = context.getBean(Shop.class);
            assertThatThrownBy(() -> book(bean, 7, "tea", () -> {
                        throw new IOException("no printer");
                    }))
                    .isInstanceOf(IOException.class);
            IdempotentResult<Throwable> caught = IdempotentResult.of(() -> catchThrowable(() -> bean.mistake("k")));
            assertThat(caught.isRepetition()).isFalse();
            assertThat(book(bean, 7, "tea", () -> "a")).isEqualTo(new IdempotentResult<>("a", false));
            assertThat(book(bean, 7, "tea", () -> "b")).isEqualTo(new IdempotentResult<>("a", true));
            assertThat(client.lock(NAME).tryAcquire()).isPresent();
            assertThat(book(bean, 7, "tea", () -> "c")).isEqualTo(new IdempotentResult<>("a", true));
            assertThatThrownBy(() -> book(bean, 7, "rum", () -> "d")).isInstanceOf(IdempotencyKeyReusedException.class);
            assertThat(log.getAll()).doesNotContain("WARN");
            fault = Fault.REPLY_IS_LOST;
            assertThat(book(bean, 8, "tea", () -> "e")).isEqualTo(new IdempotentResult<>("e", false));

            assertThat(meters.get("claviger.idempotent.calls")
                            .tags("class", Shop.class.getName(), "method", "book")
                            .functionCounters())
                    .extracting(counter -> counter.getId().getTag("outcome") + " " + (long) counter.count())
                    .containsExactlyInAnyOrder("first 2", "repetition 2", "reused 1");
            assertThat(meters.getMeters())
                    .flatMap(meter ->
                            meter.getId().getTags().stream().map(Tag::getKey).toList())
                    .containsOnly("class", "method", "outcome");
        });
    }

    @Test
    void O37_onlyTheOutermostCallsCount_andAnOvertakenOneIsARepetition() {
        pool.setMaximumPoolSize(2);
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            Booking tea = new Booking("tea", 0);
            bean.book(1, tea, () -> "a");
            assertThat(book(bean, 2, "tea", () -> bean.book(1, tea, () -> "b")))
                    .isEqualTo(new IdempotentResult<>("a", false));
            assertThat(IdempotentResult.of(() -> bean.book(3, tea, () -> "c") + bean.book(1, tea, () -> "d")))
                    .isEqualTo(new IdempotentResult<>("ca", false));
            assertThat(book(bean, 7, "tea", () -> {
                        locks.lose(NAME, LossReason.EXPIRED);
                        CompletableFuture.supplyAsync(ThrowingSupplier.of(() -> bean.book(7, tea, () -> "winner")))
                                .join();
                        return "overtaken";
                    }))
                    .isEqualTo(new IdempotentResult<>("winner", true));
        });
    }

    @Test
    void codeWithoutAnIdempotentCallCausesAWarning(CapturedOutput log) {
        for (int call = 1; call <= 2; call++) {
            assertThat(IdempotentResult.of(() -> "a")).isEqualTo(new IdempotentResult<>("a", false));
        }
        assertThat(log.getAll()).containsOnlyOnce("has seen no call");
    }

    @Test
    void O37_aFalseConditionJustRunsTheMethod(CapturedOutput log) {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            assertThat(IdempotentResult.of(() -> bean.order("")))
                    .isEqualTo(new IdempotentResult<>(List.of("stock"), false));
            new TransactionTemplate(transactions).executeWithoutResult(caller -> bean.order(null));
            assertThat(direct.queryForList("SELECT id FROM claviger_receipt")).isEmpty();
            bean.order("k");
            bean.order("k");
            assertThat(charges()).isEqualTo(3);
            assertThatThrownBy(() -> bean.mistake("k")).hasMessageContaining("neither true nor false");
        });
        assertThat(log.getAll()).doesNotContain("WARN");
    }

    @Test
    void aComposedAnnotationKeepsItsOwnCondition() {
        shop.run(context -> {
            context.getBean(Shop.class).listen(1);
            context.getBean(Shop.class).listen(1);
        });
        assertThat(charges()).isOne();
    }

    static class Patient {
        @Idempotent(value = "a/{#key}", maxWait = "5s")
        @Transactional
        public int run(int key) {
            return key;
        }
    }

    @Test
    void aMissingConditionStaysMissingIfEmptyPropertiesAreNull() {
        PropertySourcesPlaceholderConfigurer placeholders = new PropertySourcesPlaceholderConfigurer();
        placeholders.setNullValue("");
        bare.withBean(PropertySourcesPlaceholderConfigurer.class, () -> placeholders)
                .withBean(Patient.class)
                .run(context ->
                        assertThat(context.getBean(Patient.class).run(7)).isEqualTo(7));
    }

    static class Misspelled {
        @Idempotent(value = "a/{#key}", condition = "#kee != null")
        @Transactional
        public void run(String key) {}
    }

    @Test
    void aConditionWithAnUnknownParameterIsRefusedAtTheStart() {
        bare.withBean(Misspelled.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("no parameter #kee"));
    }
}
