package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.claviger.LockClient;
import io.claviger.fixtures.TestMySql;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.Mockito;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.transaction.TransactionalTestExecutionListener;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Tests locked methods that join a transaction on MariaDB, whose first read fixes the snapshot of all tables. */
@Tag("full") // starts a database
@Timeout(120)
class SnapshotE2eTest {
    private final TestMySql server = TestMySql.shared();
    private final String database =
            server.newDatabase("CREATE TABLE account (balance int); INSERT INTO account VALUES (0);"
                    + " CREATE TABLE claviger_fence (name varbinary(700) PRIMARY KEY, token bigint NOT NULL);"
                    + " CREATE TABLE claviger_receipt (id char(64) PRIMARY KEY, job blob, run_key blob, result blob)");
    private final ApplicationContextRunner bank = new ApplicationContextRunner()
            .withUserConfiguration(Bank.class, Accounts.class)
            .withPropertyValues(
                    "claviger.url=local:snapshot", "spring.datasource.url=" + server.jdbcUrl("mariadb", database));

    @EnableAutoConfiguration
    static class Bank {}

    static class Accounts {
        private final JdbcTemplate database;

        Accounts(JdbcTemplate database) {
            this.database = database;
        }

        public int balance() {
            return Objects.requireNonNull(database.queryForObject("SELECT balance FROM account", Integer.class));
        }

        @Transactional
        public void inTransaction(Runnable work) {
            work.run();
        }

        @Transactional(isolation = Isolation.READ_COMMITTED)
        public void readingCommitted(Runnable work) {
            work.run();
        }

        @Idempotent(value = "request/{#key}", request = "null")
        @Transactional
        public void withReceipt(int key, Runnable work) {
            work.run();
        }

        @Locked("bank")
        @Transactional
        public void underAnotherLock(Runnable work) {
            work.run();
        }

        @Locked("account")
        @Transactional
        public void deposit() {
            database.update("UPDATE account SET balance = ?", balance() + 100);
        }

        @Locked("account")
        @Transactional
        public void underTheLock(Runnable work) {
            work.run();
        }

        @Locked(value = "bonus", once = "v1", attempts = 1)
        @Transactional
        public void bonus() {
            add(1);
        }

        @Locked(value = "account", freshReads = false)
        @Transactional
        public void depositBlindly() {
            add(100);
        }

        public void add(int amount) {
            database.update("UPDATE account SET balance = balance + ?", amount);
        }

        @Transactional(readOnly = true)
        public void readOnly(Runnable work) {
            work.run();
        }

        @Locked("account")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void depositApart() {
            database.update("UPDATE account SET balance = ?", balance() + 100);
        }
    }

    private static Runnable afterARead(Accounts accounts, Runnable deposit) {
        return () -> {
            accounts.balance();
            CompletableFuture.runAsync(accounts::deposit).join();
            deposit.run();
        };
    }

    @Test
    void S16_aReadOfTheOlderSnapshotIsRefused() {
        bank.run(context -> {
            Accounts accounts = context.getBean(Accounts.class);
            LockClient client = context.getBean(LockClient.class);
            for (Runnable deposit : List.<Runnable>of(
                    accounts::deposit, () -> client.tryRunLocked(client.lock("account"), _ -> accounts.balance()))) {
                assertThatThrownBy(() -> accounts.inTransaction(afterARead(accounts, deposit)))
                        .hasMessageContainingAll("isolation = READ_COMMITTED", "@Locked(freshReads = false)");
            }
            assertThatThrownBy(() -> accounts.withReceipt(1, afterARead(accounts, accounts::deposit)))
                    .hasMessageContaining("isolation = READ_COMMITTED");
            assertThat(accounts.balance()).isEqualTo(300);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void callersThatSeeCurrentDataAreAccepted(boolean isFenced) {
        bank.withPropertyValues("claviger.fence=" + isFenced).run(context -> {
            Accounts accounts = context.getBean(Accounts.class);
            accounts.inTransaction(() -> {
                accounts.deposit();
                accounts.deposit();
            });
            accounts.underAnotherLock(accounts::deposit);
            accounts.readingCommitted(afterARead(accounts, accounts::deposit));
            accounts.inTransaction(afterARead(accounts, accounts::depositApart));
            accounts.withReceipt(1, accounts::deposit);
            accounts.inTransaction(afterARead(accounts, () -> accounts.underTheLock(() -> accounts.add(100))));
            assertThat(accounts.balance()).isEqualTo(1000);
        });
    }

    private static void assertRefusedBeforeItRuns(Accounts accounts) {
        assertThatThrownBy(() -> accounts.inTransaction(
                        afterARead(accounts, () -> accounts.underTheLock(() -> fail("it has run")))))
                .hasMessageContainingAll("could read", "isolation = READ_COMMITTED", "@Locked(freshReads = false)");
        assertThatThrownBy(() -> accounts.inTransaction(afterARead(accounts, accounts::bonus)))
                .hasMessageContaining("could read");
        // The refusal has not used the only attempt.
        accounts.bonus();
        accounts.inTransaction(afterARead(accounts, accounts::depositBlindly));
        assertThat(accounts.balance()).isEqualTo(401);
    }

    @Test
    void S16_withAQueryCache_aMethodIsRefusedBeforeItRuns() {
        server.sql(database, "SET GLOBAL query_cache_type = DEMAND");
        try {
            bank.run(context -> assertRefusedBeforeItRuns(context.getBean(Accounts.class)));
        } finally {
            server.sql(database, "SET GLOBAL query_cache_type = OFF");
        }
    }

    /** Plays a proxy that answers with a count of its own, or with the ID of another connection than it has greeted with. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            Com_select      | SELECT 'Com_select', 0
            CONNECTION_ID() | SELECT 'id', CONNECTION_ID() + 1
            """)
    void S16_behindAProxy_aMethodIsRefusedBeforeItRuns(String asked, String answered) {
        MethodInterceptor proxy = new MethodInterceptor() {
            @Override
            public @Nullable Object invoke(MethodInvocation call) throws Throwable {
                if (call.getMethod().getName().equals("execute")
                        && String.valueOf(call.getArguments()[0]).contains(asked)) {
                    call.getArguments()[0] = answered;
                }
                Object result = call.proceed();
                return List.of("getConnection", "createStatement")
                                .contains(call.getMethod().getName())
                        ? through(Objects.requireNonNull(result), this)
                        : result;
            }
        };
        bank.withBean(DataSource.class, () ->
                        (DataSource) through(new DriverManagerDataSource(server.jdbcUrl("mariadb", database)), proxy))
                .run(context -> assertRefusedBeforeItRuns(context.getBean(Accounts.class)));
    }

    private static Object through(Object target, MethodInterceptor advice) {
        ProxyFactory factory = new ProxyFactory(target);
        factory.addAdvice(advice);
        return factory.getProxy();
    }

    /** Has what {@code @Transactional} on a test class needs. */
    @Transactional
    static class ApplicationTest {
        void withFixture() {}
    }

    @Test
    void S16_aTestMeetsTheRefusalsOfProduction_butItsFixturesDoNotCount() {
        bank.run(context -> {
            TestContext test = Mockito.mock(TestContext.class);
            Mockito.doReturn(ApplicationTest.class).when(test).getTestClass();
            Mockito.doReturn(ApplicationTest.class.getDeclaredMethod("withFixture"))
                    .when(test)
                    .getTestMethod();
            Mockito.doReturn(context.getSourceApplicationContext()).when(test).getApplicationContext();
            TransactionalTestExecutionListener listener = new TransactionalTestExecutionListener();
            listener.beforeTestMethod(test);
            try {
                Accounts accounts = context.getBean(Accounts.class);
                assertThat(accounts.balance()).isZero();
                accounts.deposit();
                context.getBean(LockClient.class).once("job", "v1").run(attempt -> accounts.deposit());
                accounts.inTransaction(() -> accounts.underAnotherLock(accounts::balance));
                accounts.inTransaction(accounts::deposit);
                Runnable readsFirst = () -> {
                    accounts.balance();
                    accounts.underTheLock(accounts::balance);
                };
                accounts.readingCommitted(readsFirst);
                accounts.readOnly(readsFirst);
                assertThatThrownBy(() -> accounts.inTransaction(readsFirst)).hasMessageContaining("READ_COMMITTED");
                accounts.deposit();
                assertThat(accounts.balance()).isEqualTo(400);
            } finally {
                listener.afterTestMethod(test);
            }
        });
    }
}
