package io.claviger.spring;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.claviger.CurrentLeases;
import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LossReason;
import io.claviger.kv.ListOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.core.task.TaskExecutor;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.config.TaskManagementConfigUtils;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.TransactionTimedOutException;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests methods with {@link Idempotent} on H2. */
@ExtendWith(OutputCaptureExtension.class)
class IdempotentTest extends WithReceipts {
    private final ApplicationContextRunner shop = bare.withBean(Shop.class, () -> new Shop(faulty));

    record Booking(String pet) {}

    record Visit(int id, String pet) {}

    static class Shop {
        private final JdbcTemplate database;
        private final AtomicInteger ids = new AtomicInteger();

        Shop(DataSource source) {
            this.database = new JdbcTemplate(source, true);
        }

        private int insert() {
            database.update("INSERT INTO charge VALUES (7)");
            return ids.incrementAndGet();
        }

        @Idempotent(value = "booking/{#user}/{#key}", request = "#booking")
        @Transactional
        public Visit book(@Nullable String user, @Nullable Object key, Booking booking, Runnable rest) {
            int id = insert();
            rest.run();
            return new Visit(id, booking.pet());
        }

        @Idempotent(value = "invoice/{#key}", request = "null", maxWait = "0s")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public List<String> charge(int key, Callable<List<String>> rest) throws Exception {
            insert();
            return rest.call();
        }

        @Idempotent(value = "payment/{#key}", request = "{#account, #amount}")
        @Locked(value = "{#account}", maxWait = "0s")
        @Transactional
        public List<String> pay(int key, String account, int amount) {
            insert();
            return CurrentLeases.get().stream().map(Lease::name).toList();
        }

        @Async
        @Idempotent("event/{#id}")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void onEvent(int id) {
            insert();
        }

        @Async
        @Locked(value = "job/{#id}", once = "{#id}", receipt = true)
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void onJob(int id) {
            insert();
        }
    }

    private static Visit book(ApplicationContext context, String pet, Runnable rest) {
        return context.getBean(Shop.class).book("ann", "k", new Booking(pet), rest);
    }

    @Test
    void O33_aRepeatedCallGetsTheFirstResult_andAFailedOneLeavesNothing(CapturedOutput log) {
        shop.run(context -> {
            for (int failures = 0; failures < 5; failures++) {
                assertThatThrownBy(() -> book(context, "rex", () -> {
                            throw new ArithmeticException();
                        }))
                        .isInstanceOf(ArithmeticException.class);
            }
            assertThat(book(context, "leo", () -> {})).isEqualTo(new Visit(6, "leo"));
            assertThat(book(context, "leo", () -> {})).isEqualTo(new Visit(6, "leo"));
            assertThatThrownBy(() -> book(context, "rex", () -> fail("it ran")))
                    .isInstanceOf(IdempotencyKeyReusedException.class);
            assertThat(charges()).isOne();
            assertThat(client.keyValues().list("", ListOptions.DEFAULT).entries())
                    .isEmpty();
            assertThat(client.holders("booking/ann/k")).isEmpty();
        });
        assertThat(log.getAll()).doesNotContain("WARN");
    }

    @Test
    void O33_aDuplicateWaitsForTheFirstCall(CapturedOutput log) {
        shop.run(context -> {
            FutureTask<Visit> duplicate = new FutureTask<>(() -> book(context, "leo", () -> fail("it ran")));
            Thread thread = new Thread(duplicate);
            Visit first = book(context, "leo", () -> {
                thread.start();
                await().until(() -> thread.getState() == Thread.State.WAITING);
            });
            assertThat(duplicate.get()).isEqualTo(first);
        });
        assertThat(log.getAll()).doesNotContain("WARN");
    }

    @Test
    void aTakenKeyIsBusyOnlyUntilItsReceiptExists() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            Lease running = client.lock(NAME).acquire();
            assertThatThrownBy(() -> bean.charge(7, List::of)).isInstanceOf(LockBusyException.class);
            running.release();
            bean.charge(7, () -> List.of("a"));
            assertThat(client.lock(NAME).tryAcquire()).isPresent();
            assertThat(bean.charge(7, List::of)).containsExactly("a");
        });
    }

    @Test
    void O34_thePartsOfAKeyStayApart_andNoneIsMissing() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            Booking leo = new Booking("leo");
            String[][] keys = {
                {"a/b", "c"}, {"a", "b/c"}, {"a%2Fb", "c"}, {"A/b", "c"}, {"a", "€".repeat(255)}, {"a", "€".repeat(254)}
            };
            for (String[] key : keys) {
                bean.book(key[0], key[1], leo, () -> {});
            }
            for (Object key : Arrays.asList(null, " ", Optional.empty(), new Booking(""), "k".repeat(256), "\uD800")) {
                assertThatThrownBy(() -> bean.book("a", key, leo, () -> {}))
                        .isInstanceOf(InvalidIdempotencyKeyException.class)
                        .hasMessageContaining("{#key}");
            }
            assertThatThrownBy(() -> bean.book("a", List.of("b, c"), leo, () -> {}))
                    .hasMessageContaining("ambiguous");
            assertThat(charges()).isEqualTo(keys.length);
        });
    }

    @Test
    void O35_aLostReplyGivesTheStoredResult_andAFailureAfterTheCommitIsPassedOn() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            List<String> own = List.of("a");
            assertThat(bean.charge(1, () -> own)).isSameAs(own);
            fault = Fault.REPLY_IS_LOST;
            assertThat(bean.charge(2, () -> own)).isEqualTo(own).isNotSameAs(own);
            fault = Fault.FAILS_AFTER_THE_COMMIT;
            assertThatThrownBy(() -> bean.charge(3, () -> own)).isInstanceOf(IndeterminateException.class);
            fault = Fault.LOCK_IS_LOST_IN_THE_COMMIT;
            assertThat(bean.pay(4, NAME, 10)).containsExactly(NAME);
            fault = Fault.NONE;
            assertThat(bean.charge(3, List::of)).isEqualTo(own);
            assertThatThrownBy(() -> book(context, "leo", WithReceipts::failAfterCommit))
                    .hasMessage("no mail");
            assertThat(book(context, "leo", () -> {})).isEqualTo(new Visit(5, "leo"));
            assertThat(charges()).isEqualTo(5);
        });
    }

    @Test
    void O35_aCallThatWasOvertakenComparesItsRequest() {
        pool.setMaximumPoolSize(2);
        shop.run(context -> assertThatThrownBy(() -> book(context, "leo", () -> {
                    locks.lose("booking/ann/k", LossReason.EXPIRED);
                    CompletableFuture.runAsync(() -> book(context, "rex", () -> {}))
                            .join();
                }))
                .isInstanceOf(IdempotencyKeyReusedException.class));
        assertThat(charges()).isOne();
    }

    @Test
    void O33_workDoesNotCommitIfAListenerThrowsAnExceptionOfSpringsTransactions() {
        shop.run(context -> {
            for (RuntimeException failure :
                    List.of(new TransactionTimedOutException("late"), new UnexpectedRollbackException("inner"))) {
                TransactionSynchronization listener = new TransactionSynchronization() {
                    @Override
                    public void beforeCommit(boolean readOnly) {
                        throw failure;
                    }
                };
                assertThatThrownBy(() -> book(
                                context,
                                "leo",
                                () -> TransactionSynchronizationManager.registerSynchronization(listener)))
                        .isSameAs(failure);
                assertThat(charges()).isZero();
            }
            book(context, "leo", () -> {});
            assertThat(charges()).isOne();
        });
    }

    @Test
    void theResultIsTakenAfterTheFlush_andMustFit() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            assertThatThrownBy(() -> bean.charge(7, () -> List.of("x".repeat(65_536))))
                    .hasMessageContaining("more than 65536 bytes");
            assertThat(charges()).isZero();
            List<String> result = new ArrayList<>();
            bean.charge(7, () -> {
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void flush() {
                        result.add("flushed");
                    }
                });
                return result;
            });
            assertThat(bean.charge(7, List::of)).containsExactly("flushed");
        });
    }

    @Test
    void theFixtureOfTheStoredFormIsRead_andWritten() {
        shop.run(context -> {
            String rows = "SELECT CONCAT_WS('|', id, job, run_key, UTF8TOSTRING(result)) FROM claviger_receipt";
            Callable<Visit> call = () -> context.getBean(Shop.class).book("a/b", "k 1", new Booking("leo"), () -> {});
            call.call();
            List<?> written = direct.queryForList(rows);
            direct.update("DELETE FROM claviger_receipt");
            direct.execute("RUNSCRIPT FROM 'classpath:idempotent-1.sql'");
            assertThat(direct.queryForList(rows)).isEqualTo(written);
            assertThat(call.call()).isEqualTo(new Visit(1, "leo"));
            for (String later : List.of(
                    "idempotent-3 -\n{}",
                    "idempotent-1 -\n{\"id\":[]}",
                    "idempotent-1 -\n{\"id\":1,\"animal\":\"leo\"}")) {
                direct.update("UPDATE claviger_receipt SET result = STRINGTOUTF8(?)", later);
                assertThatThrownBy(call::call).hasMessageContaining("has already committed");
            }
            assertThat(charges()).isOne();
        });
    }

    @Test
    void aSecondLockIsTakenOnlyForTheWork_evenIfItHasTheSameName() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            assertThat(bean.pay(1, "account", 10)).containsExactly("account");
            assertThat(client.lock("account").tryAcquire()).isPresent();
            assertThat(bean.pay(1, "account", 10)).containsExactly("account");
            assertThatThrownBy(() -> bean.pay(1, "account", 11)).isInstanceOf(IdempotencyKeyReusedException.class);
            assertThatThrownBy(() -> bean.pay(2, "account", 10)).isInstanceOf(LockBusyException.class);
            assertThat(bean.pay(2, "payment/2", 10)).containsExactly("payment/2");
        });
    }

    @Test
    void aCallersTransactionIsRefusedWithoutASecondConnection() {
        shop.run(context -> new TransactionTemplate(transactions)
                .executeWithoutResult(caller ->
                        assertThatThrownBy(() -> book(context, "leo", () -> {})).hasMessageContaining("REQUIRES_NEW")));
    }

    @EnableAsync
    static class InBackground {}

    @Test
    void bothAnnotationsWorkOnAnAsynchronousListener() {
        List<Runnable> tasks = new ArrayList<>();
        shop.withUserConfiguration(InBackground.class)
                .withBean(TaskExecutor.class, () -> tasks::add)
                .run(context -> {
                    for (int delivery = 0; delivery < 4; delivery++) {
                        context.getBean(Shop.class).onEvent(delivery / 2);
                        context.getBean(Shop.class).onJob(delivery / 2);
                    }
                    assertThat(direct.queryForList("SELECT id FROM claviger_receipt"))
                            .isEmpty();
                    tasks.forEach(Runnable::run);
                    assertThat(charges()).isEqualTo(4);
                });
        shop.withBean(TaskManagementConfigUtils.ASYNC_EXECUTION_ASPECT_BEAN_NAME, Object.class, Object::new)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("AspectJ moves its work"));
    }

    @Test
    void aRouterSendsTheLookupToThePrimary() {
        AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
                return TransactionSynchronizationManager.isActualTransactionActive()
                        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
            }
        };
        router.setTargetDataSources(Map.of(true, faulty, false, new DriverManagerDataSource("jdbc:h2:mem:")));
        router.afterPropertiesSet();
        DataSource lazy = new LazyConnectionDataSourceProxy(router);
        JdbcTransactionManager manager = new JdbcTransactionManager(lazy);
        bare.withBean("routed", JdbcTransactionManager.class, () -> manager, definition -> definition.setPrimary(true))
                .withBean(Shop.class, () -> new Shop(lazy))
                .run(context -> {
                    Shop bean = context.getBean(Shop.class);
                    fault = Fault.REPLY_IS_LOST;
                    assertThat(bean.charge(7, () -> List.of("a"))).containsExactly("a");
                    TransactionTemplate reader = new TransactionTemplate(manager);
                    reader.setReadOnly(true);
                    reader.executeWithoutResult(caller -> {
                        assertThatThrownBy(() -> bean.charge(8, () -> {
                                    throw new IOException("no printer");
                                }))
                                .isInstanceOf(IOException.class);
                        assertThat(TransactionSynchronizationManager.isCurrentTransactionReadOnly())
                                .isTrue();
                    });
                    assertThat(charges()).isOne();
                });
    }

    @Test
    void O33_aCallThatChoosesItsTenantTooLateRollsBack() {
        direct.execute("CREATE SCHEMA north; SET SCHEMA north; CREATE TABLE charge (id int)");
        direct.execute("CREATE TABLE claviger_receipt AS SELECT * FROM public.claviger_receipt; SET SCHEMA public");
        JdbcTemplate work = new JdbcTemplate(faulty);
        shop.run(context -> assertThatThrownBy(() ->
                        book(context, "leo", () -> work.execute("SET SCHEMA north; INSERT INTO charge VALUES (7)")))
                .hasMessageContaining("Choose the tenant before the call"));
        assertThat(direct.queryForList("SELECT id FROM north.charge")).isEmpty();
    }

    @EnableMethodSecurity
    static class Secured {
        @Idempotent(value = "secret/{#key}", request = "null")
        @PreAuthorize("#isAllowed")
        @Transactional
        public String read(int key, boolean isAllowed) {
            return "secret";
        }
    }

    @Test
    void S20_authorizationPrecedesAStoredResult() {
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ann", ""));
        bare.withBean(Secured.class)
                .withPropertyValues("claviger.lock-first=true")
                .run(context -> {
                    assertThat(context.getBean(Secured.class).read(1, true)).isEqualTo("secret");
                    assertThatThrownBy(() -> context.getBean(Secured.class).read(1, false))
                            .isInstanceOf(AccessDeniedException.class);
                });
    }

    static class Twins {
        @Idempotent("invoice/{#other}")
        @Transactional
        public void refund(String other) {}
    }

    @Test
    void twoMethodsWithOneTemplateAreRefused() {
        shop.withBean(Twins.class)
                .run(context -> assertThat(LockedBeans.mistakes(context.getStartupFailure()))
                        .singleElement()
                        .asString()
                        .contains("share their idempotency keys", "Twins.refund", "Shop.charge"));
    }

    static class WithoutTransaction {
        @Idempotent("a/{#key}")
        public void run(int key) {}
    }

    static class Joined {
        @Idempotent("{#user + #key}")
        public void run(String user, String key) {}
    }

    static class Constant {
        @Idempotent("a")
        public void run() {}
    }

    static class Misspelled {
        @Idempotent(value = "a/{#key}", request = "#bod")
        public void run(int key, String body) {}
    }

    static class Uncompared {
        @Idempotent("a/{#key}")
        public void run(int key, long cents, String note) {}
    }

    static class Listener {
        @Idempotent("a/{#key}")
        public void run(int key, String payload, long offset) {}
    }

    @Test
    void theErrorProposesNoRequestThatWouldRefuseADuplicate() {
        bare.withBean(Listener.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("the values that every duplicate repeats")
                        .rootCause()
                        .message()
                        .doesNotContainPattern("\"[^\"]*#offset[^\" ]*\""));
    }

    static class KeyInRequest {
        @Idempotent("a/{#visit.id}")
        public int run(Visit visit) {
            return visit.id();
        }
    }

    static class WithoutRequest {
        @Idempotent(value = "a/{#key}", ignore = "trace")
        public void run(int key) {}
    }

    static class AlsoAJob {
        @Idempotent("a/{#key}")
        @Locked(value = "a", once = "v1")
        public void run(int key) {}
    }

    static class Controller {
        @Idempotent("a/{#key}")
        public ResponseEntity<String> run(int key) {
            return ResponseEntity.ok("");
        }
    }

    @Test
    void aUseWithoutThePromiseIsRefusedAtTheStart() {
        Map.of(
                        WithoutTransaction.class,
                        "begins no transaction",
                        Joined.class,
                        "its own braces",
                        Constant.class,
                        "no expression",
                        Misspelled.class,
                        "no parameter #bod",
                        Uncompared.class,
                        "another #cents or #note would",
                        KeyInRequest.class,
                        "another #visit would",
                        WithoutRequest.class,
                        "but there is none",
                        AlsoAJob.class,
                        "two keys",
                        Controller.class,
                        "Return its body")
                .forEach((bean, message) -> bare.withBean(bean)
                        .run(context -> assertThat(context).getFailure().hasStackTraceContaining(message)));
        direct.execute("DROP TABLE claviger_receipt");
        bare.withBean(Twins.class)
                .run(context ->
                        assertThat(context).getFailure().hasMessageContainingAll("@Idempotent on", "CREATE TABLE"));
    }
}
