package io.claviger.spring.corpus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.claviger.LockClient;
import io.claviger.fixtures.TestMySql;
import io.claviger.mysql.MySqlSchema;
import io.claviger.postgresql.PostgresSchema;
import io.claviger.spring.LockBusyException;
import io.claviger.spring.corpus.Shop.Product;
import io.claviger.testkit.PostgresServer;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.OptimisticLockException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.hibernate.SessionFactory;
import org.hibernate.stat.Statistics;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mockito.Mockito;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.transaction.TransactionalTestExecutionListener;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.context.request.ServletWebRequest;

/**
 * Runs programs that are shaped like public code, each in four concurrent web requests with open-in-view, and with its locks
 * in its database. {@link Call} has their code.
 *
 * <p>A program is <i>correct</i> if it works with an aspect that only locks, proceeds and unlocks (model-labelled). It must then
 * give the right result, and any other may also be refused before harm. The rows that break this rule are the known limits.
 */
@Tag("full") // starts databases
class CorpusE2eTest {
    private static final int CALLS = 4;

    private static final String WANTED = """
            # program                                                     | label     | PostgreSQL | MySQL   | result
            lock and transaction on a service                             | correct   | RIGHT      | RIGHT   | ONE
            locked facade, transaction in the service                     | correct   | RIGHT      | RIGHT   | ONE
            user read under the lock                                      | correct   | RIGHT      | RIGHT   | ONE
            user read before the lock                                     | correct   | RIGHT      | RIGHT   | ONE
            user read before a lock without a database                    | correct   | RIGHT      | RIGHT   | COUNTED
            @PreAuthorize reads the user                                  | correct   | RIGHT      | RIGHT   | ONE
            two locked services in one request                            | correct   | RIGHT      | RIGHT   | TWO
            locked facade reads, and calls a second lock                  | correct   | RIGHT      | RIGHT   | ONE
            request reads the row, lock refreshes it                      | correct   | RIGHT      | RIGHT   | ONE
            request has a proxy of the row                                | correct   | RIGHT      | RIGHT   | ONE
            request changes a collection first                            | correct   | RIGHT      | RIGHT   | SEAT_EACH
            request keeps a collection across its lock                    | correct   | RIGHT      | RIGHT   | SEAT_EACH
            request writes a time, then transaction locks its row         | correct   | RIGHT      | RIGHT   | ONE
            request reads the row first                                   | incorrect | RIGHT      | RIGHT   | ONE
            request reads the row without auto-commit                     | incorrect | RIGHT      | RIGHT   | ONE
            request reads the row, lock queries it                        | incorrect | RIGHT      | RIGHT   | ONE
            request reads the row, lock queries a quota                   | incorrect | RIGHT      | RIGHT   | QUOTA
            request reads a collection, lock checks its size              | incorrect | RIGHT      | RIGHT   | TWO_SEATS
            request reads the row before a Lock view                      | incorrect | RIGHT      | RIGHT   | ONE
            request passes its entity                                     | incorrect | RIGHT      | RIGHT   | ONE
            request takes the same lock twice                             | incorrect | RIGHT      | RIGHT   | TWICE
            request changes the entity before its lock                    | incorrect | REFUSED    | REFUSED | TWICE
            request reads a row that a holder deletes                     | incorrect | REFUSED    | REFUSED | ONE_ENTRY
            request copies the stock, lock stores it in a versioned row   | incorrect | REFUSED    | REFUSED | VERSIONED
            request copies the stock, lock stores it                      | incorrect | WRONG      | WRONG   | ONE
            sorted cart with REQUIRES_NEW                                 | correct   | RIGHT      | RIGHT   | TWO
            unsorted cart with REQUIRES_NEW                               | correct   | RIGHT      | RIGHT   | TWO
            unsorted cart with NOT_SUPPORTED                              | correct   | RIGHT      | RIGHT   | TWO
            unsorted cart with a Lock view around REQUIRES_NEW            | correct   | RIGHT      | RIGHT   | TWO
            the same after reading the user                               | correct   | RIGHT      | RIGHT   | TWO
            payment after REQUIRES_NEW                                    | correct   | RIGHT      | RIGHT   | ONE
            unsorted cart with each, and single sales                     | correct   | RIGHT      | RIGHT   | TWO
            transaction inserts, then unsorted cart with each             | correct   | RIGHT      | RIGHT   | TWO
            each with no ID, and with a repeated one                      | correct   | RIGHT      | RIGHT   | ONE
            transaction reads the user, lock updates atomically           | correct   | RIGHT      | RIGHT   | ONE
            transaction reads the user, lock has no database              | correct   | RIGHT      | RIGHT   | COUNTED
            transaction reads the user, lock has a locking query          | correct   | RIGHT      | RIGHT   | ONE
            transaction reads the user, FOR UPDATE without freshReads     | correct   | RIGHT      | RIGHT   | ONE
            transaction reads the user, FOR UPDATE in JDBC                | correct   | RIGHT      | REFUSED | ONE
            transaction reads the row, lock refreshes it                  | correct   | RIGHT      | RIGHT   | ONE
            transaction inserts, lock joins                               | incorrect | RIGHT      | RIGHT   | ONE
            transaction reads the user, lock joins                        | incorrect | RIGHT      | RIGHT   | ONE
            transaction reads the user, lock uses JDBC                    | incorrect | RIGHT      | REFUSED | ONE
            the same at READ_COMMITTED                                    | incorrect | RIGHT      | RIGHT   | ONE
            the same, and the caller swallows the refusal                 | incorrect | RIGHT      | REFUSED | ONE
            the same in a second call under a kept lock                   | incorrect | RIGHT      | REFUSED | ONE
            the same, and REQUIRES_NEW writes                             | incorrect | RIGHT      | REFUSED | ONE
            the same, and the unlock follows the commit                   | incorrect | RIGHT      | REFUSED | ONE
            transaction lists IDs, and locks each row                     | incorrect | RIGHT      | RIGHT   | TWO
            transaction reads the row, lock checks a quota                | incorrect | REFUSED    | REFUSED | QUOTA
            transaction reads the row, REQUIRES_NEW writes under the lock | incorrect | REFUSED    | REFUSED | ONE_ENTRY
            transaction reads the row, lock queries a quota               | incorrect | WRONG      | REFUSED | QUOTA
            transaction copies the stock, lock stores it                  | incorrect | REFUSED    | REFUSED | ONE
            transaction reads the row, lock updates it without freshReads | incorrect | REFUSED    | REFUSED | ONE
            Lock view inside a transaction                                | incorrect | RIGHT      | RIGHT   | ONE
            Lock view around a change and REQUIRES_NEW                    | incorrect | RIGHT      | RIGHT   | ONE
            Lock view around a write and REQUIRES_NEW                     | incorrect | RIGHT      | RIGHT   | ONE
            acquire inside a transaction                                  | incorrect | RIGHT      | RIGHT   | ONE
            all forms of one lock in a transaction                        | incorrect | RIGHT      | RIGHT   | EIGHT
            registry outside of a transaction                             | correct   | RIGHT      | RIGHT   | ONE
            MultiLock outside of a transaction                            | correct   | RIGHT      | RIGHT   | TWO
            call through the own proxy                                    | correct   | RIGHT      | RIGHT   | ONE
            call through this under the same lock                         | correct   | RIGHT      | RIGHT   | ONE
            call through this with another ID                             | incorrect | REFUSED    | REFUSED | ONE
            AFTER_COMMIT listener                                         | correct   | RIGHT      | RIGHT   | ONE
            listener in its publisher's transaction                       | incorrect | RIGHT      | RIGHT   | ONE
            @Async with an ID                                             | correct   | RIGHT      | RIGHT   | ONE
            @Async merges a detached entity                               | incorrect | WRONG      | WRONG   | ONE
            fan-out on virtual threads                                    | correct   | RIGHT      | RIGHT   | TWO
            lock with @CacheEvict                                         | correct   | RIGHT      | RIGHT   | ONE
            name beyond ASCII                                             | correct   | RIGHT      | RIGHT   | ONE
            name with a list                                              | correct   | RIGHT      | RIGHT   | TWO
            name with a null part                                         | correct   | REFUSED    | REFUSED | ONE
            double submit                                                 | correct   | RIGHT      | RIGHT   | ONE_ENTRY
            writer calls reader                                           | correct   | RIGHT      | RIGHT   | ONE
            ShedLock's job locks each row                                 | correct   | RIGHT      | RIGHT   | BOTH_ONCE
            """;

    enum Outcome {
        RIGHT,
        /** Some calls have failed with Claviger's error or an optimistic lock, and have left nothing behind. */
        REFUSED,
        WRONG
    }

    /** The data that is right after a number of successful calls. */
    enum Result {
        ONE,
        TWO,
        TWICE,
        EIGHT,
        BOTH_ONCE,
        VERSIONED,
        COUNTED,
        QUOTA,
        ONE_ENTRY,
        SEAT_EACH,
        TWO_SEATS
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class OnDatabase {
        final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        private JdbcTemplate jdbc;
        private long lastId;

        /** Creates a database with Claviger's schema, and returns its URL. */
        abstract String newDatabase();

        @BeforeAll
        void start() {
            String url = newDatabase();
            TestPropertyValues.of(
                            "spring.datasource.url=" + url,
                            "spring.datasource.hikari.maximum-pool-size=16",
                            "spring.datasource.hikari.minimum-idle=2",
                            "claviger.database-type=" + (url.startsWith("jdbc:postgresql") ? "postgresql" : "mysql"))
                    .applyTo(context);
            context.register(Shop.class);
            context.refresh();
            jdbc = context.getBean(JdbcTemplate.class);
        }

        @AfterAll
        void stop() {
            context.close();
        }

        @ParameterizedTest(name = "{0}")
        @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = WANTED)
        void S16_aProgramHasItsWantedOutcome(
                String program, String label, Outcome onPostgres, Outcome onMySql, Result result) {
            long id = newProducts(2);
            jdbc.update("INSERT INTO versioned (id, stock, version) VALUES (?, ?, 0)", id, Call.START);
            jdbc.update("INSERT INTO customer (id, points) VALUES " + values(id, CALLS + 2, 0));
            Call.Run run = new Call.Run(context, id, new Phaser(CALLS), new AtomicInteger());
            List<Throwable> failures = IntStream.range(0, CALLS)
                    .mapToObj(index -> CompletableFuture.supplyAsync(
                            () -> catchThrowable(() -> inRequest(() -> new Call(run, index).run(program))),
                            Thread.ofPlatform()::start))
                    .toList()
                    .stream()
                    .map(CompletableFuture::join)
                    .filter(Objects::nonNull)
                    .toList();
            for (Throwable failure : failures) {
                if (!isRefusal(failure)) {
                    throw new AssertionError("the " + label + " program has failed", failure);
                }
            }
            boolean isRight = isRight(result, run, CALLS - failures.size());
            assertThat(!isRight ? Outcome.WRONG : failures.isEmpty() ? Outcome.RIGHT : Outcome.REFUSED)
                    .as("the %s program, with the failures %s", label, failures)
                    .isEqualTo(this instanceof OnPostgres ? onPostgres : onMySql);
            assertThat(context.getBean(LockClient.class).holders("product/" + id))
                    .isEmpty();
        }

        private static boolean isRefusal(Throwable failure) {
            Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
            String thrower = cause.getStackTrace()[0].getClassName();
            return failure instanceof OptimisticLockingFailureException
                    || failure instanceof OptimisticLockException
                    || (thrower.startsWith("io.claviger.spring.internal.") && !(cause instanceof LockBusyException));
        }

        private boolean isRight(Result result, Call.Run run, int succeeded) {
            long id = run.id();
            int first = sold("product", id, 1);
            int entries = number("SELECT count(*) FROM entry WHERE topic = ?", id);
            int seats =
                    number("SELECT count(*) FROM customer_seats WHERE customer_id BETWEEN ? AND ?", id, id + CALLS + 1);
            return switch (result) {
                case ONE -> first == succeeded;
                case TWO -> first == succeeded && sold("product", id + 1, 1) == succeeded;
                case TWICE -> first == 2 * succeeded;
                case EIGHT -> first == 8 * succeeded;
                case BOTH_ONCE -> first == 1 && sold("product", id + 1, 1) == 1;
                case VERSIONED -> sold("versioned", id, 1) == succeeded;
                case COUNTED -> run.counter().get() == succeeded;
                case QUOTA -> entries == Math.min(succeeded, 2);
                case ONE_ENTRY -> entries == Math.min(succeeded, 1);
                case SEAT_EACH -> first == succeeded && seats == succeeded;
                case TWO_SEATS -> seats == Math.min(succeeded, 2);
            };
        }

        /** MySQL limits a client to 1,000 names. */
        @Test
        void S16_aTransactionImportsWithALockForEachRow_andKeepsThemAll() {
            int rows = 1_010;
            long id = newProducts(rows);
            LockClient client = context.getBean(LockClient.class);
            Consumer<Product> sell = product -> {
                Lock lock = client.lock("product/" + product.id).asReentrantLock();
                lock.lock();
                try {
                    context.getBean(Shop.Rows.class).find(Product.class, product.id).stock--;
                } finally {
                    lock.unlock();
                }
            };
            String last = "product/" + (id + rows - 1);
            assertLinear(
                    rows,
                    () -> context.getBean(Shop.Transactions.class).run(() -> {
                        List<Product> products = products(id, rows);
                        products.forEach(sell);
                        sell.accept(products.get(rows - 2));
                        assertThat(CompletableFuture.supplyAsync(client.lock(last)::tryAcquire)
                                        .join())
                                .isEmpty();
                    }));
            assertThat(sold("product", id, rows)).isEqualTo(rows + 1);
            assertThat(client.holders(last)).isEmpty();
        }

        @Test
        void aRequestImportsWithALockForEachRow() {
            int rows = 200;
            long id = newProducts(rows);
            Shop.Rows table = context.getBean(Shop.Rows.class);
            assertLinear(
                    rows,
                    2_000,
                    () -> inRequest(() -> products(id, rows)
                            .forEach(each -> context.getBean(Shop.Stock.class)
                                    .locked(each.id, () -> table.find(Product.class, each.id).stock--))));
            assertThat(sold("product", id, rows)).isEqualTo(rows);
        }

        @Test
        void aCollectionThatARefreshHasReplacedCannotBeChanged() {
            long id = newProducts(1);
            jdbc.update("INSERT INTO customer (id, points) VALUES (?, 0)", id);
            inRequest(() -> {
                List<Long> seats = context.getBean(Shop.Rows.class).find(Shop.Customer.class, id).seats;
                assertThat(seats).isEmpty();
                jdbc.update("UPDATE customer SET points = 1 WHERE id = ?", id);
                assertThatThrownBy(() -> context.getBean(Shop.Stock.class).locked(id, () -> seats.add(id)))
                        .hasStackTraceContaining("Get the collection from its entity again");
            });
        }

        @Transactional
        static class ApplicationTest {
            void withFixtures() {}
        }

        @Test
        void S16_theFixturesOfATestDoNotCount() throws Exception {
            long id = newProducts(1);
            TestContext test = Mockito.mock(TestContext.class);
            Mockito.doReturn(ApplicationTest.class).when(test).getTestClass();
            Mockito.doReturn(ApplicationTest.class.getDeclaredMethod("withFixtures"))
                    .when(test)
                    .getTestMethod();
            Mockito.doReturn(context).when(test).getApplicationContext();
            TransactionalTestExecutionListener listener = new TransactionalTestExecutionListener();
            listener.beforeTestMethod(test);
            try {
                Shop.Rows rows = context.getBean(Shop.Rows.class);
                rows.find(Product.class, id);
                jdbc.update("UPDATE product SET stock = 5 WHERE id = ?", id);
                context.getBean(Shop.Transactions.class)
                        .run(() -> context.getBean(Shop.Stock.class).locked(id, () -> {
                            rows.find(Product.class, id);
                            assertThat(number("SELECT stock FROM product WHERE id = ?", id))
                                    .isEqualTo(5);
                        }));
            } finally {
                listener.afterTestMethod(test);
            }
        }

        private void assertLinear(int rows, Runnable work) {
            assertLinear(rows, 0, work);
        }

        /** @param eagerReads the fixed number of reads with which a request compares all its entities at its first grants */
        private void assertLinear(int rows, int eagerReads, Runnable work) {
            Statistics statistics = context.getBean(EntityManagerFactory.class)
                    .unwrap(SessionFactory.class)
                    .getStatistics();
            statistics.clear();
            statistics.setStatisticsEnabled(true);
            work.run();
            statistics.setStatisticsEnabled(false);
            assertThat(statistics.getPrepareStatementCount()).isBetween((long) rows, 6L * rows + eagerReads);
        }

        private List<Product> products(long id, int rows) {
            return context.getBean(Shop.Rows.class)
                    .entities()
                    .createQuery("from product where id between ?1 and ?2 order by id", Product.class)
                    .setParameter(1, id)
                    .setParameter(2, id + rows - 1)
                    .getResultList();
        }

        private void inRequest(Runnable work) {
            OpenEntityManagerInViewInterceptor view = new OpenEntityManagerInViewInterceptor();
            view.setEntityManagerFactory(context.getBean(EntityManagerFactory.class));
            ServletWebRequest request = new ServletWebRequest(new MockHttpServletRequest());
            SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("user", "", "USER"));
            view.preHandle(request);
            try {
                work.run();
            } finally {
                view.afterCompletion(request, null);
                SecurityContextHolder.clearContext();
            }
        }

        private long newProducts(int count) {
            lastId += 10_000;
            jdbc.update("INSERT INTO product (id, stock) VALUES " + values(lastId, count, Call.START));
            return lastId;
        }

        private static String values(long id, int count, int value) {
            return LongStream.range(id, id + count)
                    .mapToObj(each -> "(" + each + ", " + value + ")")
                    .collect(Collectors.joining(", "));
        }

        private int sold(String table, long id, int rows) {
            return rows * Call.START
                    - number("SELECT sum(stock) FROM " + table + " WHERE id BETWEEN ? AND ?", id, id + rows - 1);
        }

        private int number(String query, Object... arguments) {
            return jdbc.queryForObject(query, Integer.class, arguments);
        }
    }

    @Nested
    class OnPostgres extends OnDatabase {
        @Override
        String newDatabase() {
            return PostgresServer.newDatabase(PostgresSchema.sql());
        }
    }

    @Nested
    class OnMariaDb extends OnDatabase {
        @Override
        String newDatabase() {
            return TestMySql.shared().jdbcUrl("mariadb", TestMySql.shared().newDatabase(MySqlSchema.sql()));
        }
    }

    @Nested
    @Tag("release")
    class OnMySql extends OnDatabase {
        private TestMySql server;

        @Override
        String newDatabase() {
            server = TestMySql.start("mysql", Map.of());
            return server.jdbcUrl("mysql", server.newDatabase(MySqlSchema.sql()));
        }

        @AfterAll
        @Override
        void stop() {
            super.stop();
            Stream.ofNullable(server).forEach(TestMySql::close);
        }
    }
}
