package io.claviger.spring.corpus;

import static org.assertj.core.api.Assertions.catchThrowable;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.MultiLease;
import io.claviger.MultiLock;
import io.claviger.spring.ClavigerLockRegistry;
import io.claviger.spring.corpus.Shop.Bundles;
import io.claviger.spring.corpus.Shop.Committed;
import io.claviger.spring.corpus.Shop.Customer;
import io.claviger.spring.corpus.Shop.Product;
import io.claviger.spring.corpus.Shop.Sale;
import io.claviger.spring.corpus.Shop.Versioned;
import jakarta.persistence.EntityManager;
import jakarta.persistence.LockModeType;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.function.LongConsumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.hibernate.Hibernate;
import org.hibernate.Session;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** One of the concurrent web requests that run a program of the corpus. */
final class Call {
    static final int START = 100;

    /** The state that the calls of one program share. They sell the products {@code id} and {@code id + 1}. */
    record Run(ApplicationContext context, long id, Phaser calls, AtomicInteger counter) {}

    private final Run run;
    private final ApplicationContext context;
    private final long id;
    private final int index;
    private final long user;
    private final List<Long> unsorted;
    private final Shop.Stock stock;
    private final Shop.Transactions tx;
    private final Shop.Rows rows;
    private final EntityManager entities;
    private final JdbcTemplate jdbc;
    private final LockClient client;
    private final ClavigerLockRegistry registry;

    Call(Run run, int index) {
        this.run = run;
        this.context = run.context();
        this.id = run.id();
        this.index = index;
        this.user = id + 2 + index;
        this.unsorted = List.of(id + index % 2, id + 1 - index % 2);
        this.stock = context.getBean(Shop.Stock.class);
        this.tx = context.getBean(Shop.Transactions.class);
        this.rows = context.getBean(Shop.Rows.class);
        this.entities = rows.entities();
        this.jdbc = context.getBean(JdbcTemplate.class);
        this.client = context.getBean(LockClient.class);
        this.registry = context.getBean(ClavigerLockRegistry.class);
    }

    @SuppressWarnings("LockNotBeforeTry") // One program locks inside of its transaction, and unlocks outside.
    void run(String program) {
        Runnable sell = () -> sell(id);
        Runnable sellBoth = () -> unsorted.forEach(this::sell);
        Runnable sellBySql = () -> sellBySql("");
        Runnable count = () -> {
            int before = run.counter().get();
            pause();
            run.counter().set(before + 1);
        };
        switch (program) {
            case "lock and transaction on a service" -> sale(id);
            case "locked facade, transaction in the service" -> stock.facade(id, () -> tx.run(sell));
            case "user read under the lock" ->
                stock.locked(id, () -> {
                    user();
                    sell(id);
                });
            case "user read before the lock" -> {
                user();
                sale(id);
            }
            case "user read before a lock without a database" -> {
                user();
                stock.facade(id, count);
            }
            case "@PreAuthorize reads the user" -> stock.guarded(id, user, sell);
            case "two locked services in one request" -> {
                sale(id);
                sale(id + 1);
            }
            case "locked facade reads, and calls a second lock" ->
                stock.facade(user, () -> {
                    user();
                    sale(id);
                });
            case "request reads the row, lock refreshes it" -> {
                readFirst();
                stock.locked(id, this::refreshAndSell);
            }
            case "request has a proxy of the row" -> {
                user();
                entities.getReference(Product.class, id);
                meet();
                stock.locked(id, () -> Hibernate.unproxy(product(id), Product.class).stock--);
            }
            case "request changes a collection first" -> {
                user().seats.add(user);
                sale(id);
            }
            case "request keeps a collection across its lock" -> {
                List<Long> seats = user().seats;
                Hibernate.initialize(seats);
                sale(id);
                tx.run(() -> seats.add(user));
            }
            case "request writes a time, then transaction locks its row" -> {
                Customer own = user();
                tx.run(() -> own.seen = Instant.ofEpochSecond(1_700_000_000, 123_456_789));
                tx.run(() -> stock.locked(id, () -> {
                    user().points++;
                    sell(id);
                }));
            }
            case "request reads the row without auto-commit" -> {
                entities.unwrap(Session.class).doWork(connection -> connection.setAutoCommit(false));
                rows.query(id);
                meet();
                sale(id);
            }
            case "request reads the row first" -> {
                readFirst();
                sale(id);
            }
            case "request reads the row, lock queries it" -> {
                readFirst();
                stock.locked(id, () -> rows.query(id).stock--);
            }
            case "request reads the row, lock queries a quota" -> {
                readFirst();
                stock.locked(id, () -> issue(rows.query(id)));
            }
            case "request reads a collection, lock checks its size" -> {
                Hibernate.initialize(rows.find(Customer.class, id).seats);
                meet();
                stock.locked(id, () -> {
                    List<Long> seats = rows.find(Customer.class, id).seats;
                    if (seats.size() < 2) {
                        seats.add(user);
                    }
                });
            }
            case "request reads the row before a Lock view" -> {
                readFirst();
                with(view(id), () -> tx.run(sell));
            }
            case "request passes its entity" -> stock.passed(id, readFirst());
            case "request takes the same lock twice" -> {
                sale(id);
                meet();
                sale(id);
            }
            case "request changes the entity before its lock" -> {
                readFirst().stock--;
                sale(id);
            }
            case "request reads a row that a holder deletes" -> {
                product(id + 1);
                meet();
                stock.locked(id, () -> {
                    if (product(id + 1) != null) {
                        jdbc.update("DELETE FROM product WHERE id = ?", id + 1);
                        rows.addEntry(id);
                    }
                });
            }
            case "request copies the stock, lock stores it in a versioned row" -> {
                int left = rows.find(Versioned.class, id).stock;
                meet();
                stock.locked(id, () -> rows.find(Versioned.class, id).stock = left - 1);
            }
            case "request copies the stock, lock stores it" -> {
                int left = readFirst().stock;
                stock.locked(id, () -> product(id).stock = left - 1);
            }
            case "sorted cart with REQUIRES_NEW" ->
                afterUser(() -> {
                    stock.apart(id, sell);
                    stock.apart(id + 1, () -> sell(id + 1));
                });
            case "unsorted cart with REQUIRES_NEW" ->
                afterUser(() -> cart(each -> stock.apart(each, () -> sell(each))));
            case "unsorted cart with NOT_SUPPORTED" ->
                tx.run(() -> cart(each -> stock.suspended(each, () -> tx.run(() -> sell(each)))));
            case "unsorted cart with a Lock view around REQUIRES_NEW" ->
                tx.run(() -> cart(each -> with(view(each), () -> tx.apart(() -> sell(each)))));
            case "the same after reading the user" ->
                afterUser(() -> cart(each -> with(view(each), () -> tx.apart(() -> sell(each)))));
            case "payment after REQUIRES_NEW" ->
                tx.run(() -> {
                    stock.apart(id, sell);
                    meet();
                });
            case "unsorted cart with each, and single sales" -> {
                user();
                if (index == 0) {
                    sale(id);
                    sale(id + 1);
                } else {
                    stock.each(unsorted, sellBoth);
                }
            }
            case "transaction inserts, then unsorted cart with each" ->
                tx.run(() -> {
                    rows.addEntry(id);
                    stock.each(unsorted, sellBoth);
                });
            case "each with no ID, and with a repeated one" -> {
                stock.each(List.of(), this::user);
                stock.each(List.of(id, id), sell);
            }
            case "transaction reads the user, lock updates atomically" ->
                afterUser(() -> stock.locked(id, this::sellAtomically));
            case "transaction reads the user, lock has no database" -> afterUser(() -> stock.facade(id, count));
            case "transaction reads the user, lock has a locking query" ->
                afterUser(() -> stock.locked(id, () -> rows.queryForUpdate(id).stock--));
            case "transaction reads the user, FOR UPDATE without freshReads" ->
                afterUser(() -> stock.withOldData(id, () -> sellBySql(" FOR UPDATE")));
            case "transaction reads the user, FOR UPDATE in JDBC" ->
                afterUser(() -> stock.locked(id, () -> sellBySql(" FOR UPDATE")));
            case "transaction reads the row, lock refreshes it" ->
                tx.run(() -> {
                    readFirst();
                    stock.locked(id, this::refreshAndSell);
                });
            case "transaction inserts, lock joins" ->
                tx.run(() -> {
                    rows.addEntry(id);
                    sale(id);
                    pause();
                });
            case "transaction reads the user, lock joins" -> afterUser(() -> sale(id));
            case "transaction reads the user, lock uses JDBC" -> afterUser(() -> stock.locked(id, sellBySql));
            case "the same at READ_COMMITTED" ->
                tx.readCommitted(() -> {
                    user();
                    meet();
                    stock.locked(id, sellBySql);
                });
            case "the same, and the caller swallows the refusal" ->
                afterUser(() -> {
                    var _ = catchThrowable(() -> stock.locked(id, sellBySql));
                });
            case "the same in a second call under a kept lock" ->
                afterUser(() -> {
                    runLocked(() -> {});
                    stock.locked(id, sellBySql);
                });
            case "the same, and REQUIRES_NEW writes" ->
                afterUser(() -> runLocked(() -> {
                    int left = stockOf(id);
                    tx.apart(() -> store(left - 1));
                }));
            case "the same, and the unlock follows the commit" -> {
                Lock lock = view(id);
                try {
                    afterUser(() -> {
                        lock.lock();
                        sellBySql("");
                    });
                } finally {
                    lock.unlock();
                }
            }
            case "transaction lists IDs, and locks each row" ->
                tx.run(() -> jdbc.queryForList(
                                "SELECT id FROM product WHERE id IN (?, ?) ORDER BY id", Long.class, id, id + 1)
                        .forEach(this::sale));
            case "transaction reads the row, lock checks a quota" ->
                tx.run(() -> {
                    readFirst();
                    stock.locked(id, () -> issue(product(id)));
                });
            case "transaction reads the row, REQUIRES_NEW writes under the lock" ->
                tx.run(() -> {
                    readFirst();
                    runLocked(() -> {
                        if (product(id).stock == START) {
                            tx.apart(() -> {
                                jdbc.update("UPDATE product SET stock = 0 WHERE id = ?", id + 1);
                                rows.addEntry(id);
                            });
                            sellAtomically();
                        }
                    });
                });
            case "transaction reads the row, lock queries a quota" ->
                tx.run(() -> {
                    readFirst();
                    stock.locked(id, () -> issue(rows.query(id)));
                });
            case "transaction copies the stock, lock stores it" ->
                tx.run(() -> {
                    int left = readFirst().stock;
                    stock.locked(id, () -> product(id).stock = left - 1);
                });
            case "transaction reads the row, lock updates it without freshReads" ->
                tx.run(() -> {
                    readFirst();
                    stock.withOldData(id, sell);
                });
            case "Lock view inside a transaction" ->
                tx.run(() -> {
                    with(view(id), sell);
                    pause();
                });
            case "Lock view around a change and REQUIRES_NEW" ->
                tx.run(() -> {
                    with(view(id), () -> {
                        sell(id);
                        tx.apart(() -> rows.addEntry(id));
                    });
                    pause();
                });
            case "Lock view around a write and REQUIRES_NEW" ->
                tx.run(() -> {
                    with(view(id), () -> {
                        sellBySql("");
                        tx.apart(() -> rows.addEntry(id));
                    });
                    pause();
                });
            case "acquire inside a transaction" ->
                tx.run(() -> {
                    acquire(sell);
                    pause();
                });
            case "all forms of one lock in a transaction" ->
                tx.run(() -> {
                    acquire(sell);
                    with(view(id), sell);
                    with(client.lock(name(id)).asJavaLock(), sell);
                    runLocked(sell);
                    sale(id);
                    executeLocked(sell);
                    with(registry.obtain(name(id)), sell);
                    multiLock(sell);
                });
            case "registry outside of a transaction" -> with(registry.obtain(name(id)), () -> tx.run(sell));
            case "MultiLock outside of a transaction" -> multiLock(() -> tx.run(sellBoth));
            case "call through the own proxy" -> stock.throughProxy(id, sell);
            case "call through this under the same lock" -> stock.throughHelper(id, sell);
            case "call through this with another ID" ->
                context.getAutowireCapableBeanFactory()
                        .createBean(Bundles.class)
                        .bundle(user, id);
            case "AFTER_COMMIT listener" ->
                tx.run(() -> {
                    rows.addEntry(id);
                    context.publishEvent(new Committed(id, sell));
                });
            case "listener in its publisher's transaction" ->
                tx.run(() -> {
                    rows.addEntry(id);
                    context.publishEvent(new Sale(id, sell));
                    pause();
                });
            case "@Async with an ID" -> {
                user();
                stock.async(id, () -> product(id).stock--).join();
            }
            case "@Async merges a detached entity" -> {
                Product detached = readFirst();
                detached.stock--;
                stock.async(id, () -> entities.merge(detached)).join();
            }
            case "fan-out on virtual threads" -> {
                try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
                    unsorted.stream()
                            .map(each -> CompletableFuture.runAsync(() -> sale(each), threads))
                            .toList()
                            .forEach(CompletableFuture::join);
                }
            }
            case "lock with @CacheEvict" -> stock.evicting(id, sell);
            case "name beyond ASCII" -> stock.byText("a b@example.org", sell);
            case "name with a list" -> stock.byList(List.of(id, id + 1), sellBoth);
            case "name with a null part" -> stock.byText(null, sell);
            case "double submit" -> stock.submit(id, () -> rows.addEntry(id));
            case "writer calls reader" ->
                stock.write(id, () -> {
                    stock.read(id, () -> product(id));
                    sell(id);
                });
            case "ShedLock's job locks each row" ->
                tx.job(() -> {
                    stockOf(id);
                    sale(id);
                    sale(id + 1);
                });
            default -> throw new AssertionError("there is no program '" + program + "'");
        }
    }

    private Customer user() {
        return rows.find(Customer.class, user);
    }

    private Product product(long number) {
        return rows.find(Product.class, number);
    }

    /** All calls read the product before the first of them goes on. */
    private Product readFirst() {
        Product product = product(id);
        meet();
        return product;
    }

    /** Runs work in a transaction whose snapshot is older than that of all holders. */
    private void afterUser(Runnable work) {
        tx.run(() -> {
            user();
            meet();
            work.run();
        });
    }

    private void sell(long number) {
        product(number).stock--;
    }

    private void sale(long number) {
        stock.locked(number, () -> sell(number));
    }

    /** Each call has taken its first product before any takes its second. */
    private void cart(LongConsumer take) {
        take.accept(unsorted.getFirst());
        meet();
        take.accept(unsorted.getLast());
    }

    private void refreshAndSell() {
        entities.refresh(product(id), LockModeType.PESSIMISTIC_WRITE);
        sell(id);
    }

    private void sellAtomically() {
        jdbc.update("UPDATE product SET stock = stock - 1 WHERE id = ?", id);
    }

    private void sellBySql(String lock) {
        store(jdbc.queryForObject("SELECT stock FROM product WHERE id = ?" + lock, Integer.class, id) - 1);
    }

    private int stockOf(long number) {
        return jdbc.queryForObject("SELECT stock FROM product WHERE id = ?", Integer.class, number);
    }

    private void store(int left) {
        jdbc.update("UPDATE product SET stock = ? WHERE id = ?", left, id);
    }

    /** Issues two coupons at most, and does not change the entity. */
    private void issue(Product coupon) {
        if (coupon.stock > START - 2) {
            sellAtomically();
            rows.addEntry(id);
        }
    }

    private static String name(long number) {
        return "product/" + number;
    }

    private Lock view(long number) {
        return client.lock(name(number)).asReentrantLock();
    }

    private static void with(Lock lock, Runnable work) {
        lock.lock();
        try {
            work.run();
        } finally {
            lock.unlock();
        }
    }

    private void acquire(Runnable work) {
        unchecked(() -> {
            try (Lease _ = client.lock(name(id)).acquire()) {
                work.run();
            }
        });
    }

    private void runLocked(Runnable work) {
        unchecked(() -> client.runLocked(name(id), _ -> work.run()));
    }

    private void executeLocked(Runnable work) {
        unchecked(() -> registry.executeLocked(name(id), () -> work.run()));
    }

    private void multiLock(Runnable work) {
        unchecked(() -> {
            try (MultiLease _ = MultiLock.of(unsorted.stream()
                            .map(each -> client.lock(name(each)))
                            .toList())
                    .acquire()) {
                work.run();
            }
        });
    }

    /** Waits for the other calls. It fails if one of them waits for a lock that this one keeps. */
    private void meet() {
        unchecked(() -> run.calls().awaitAdvanceInterruptibly(run.calls().arrive(), 20, TimeUnit.SECONDS));
    }

    /** Gives the next holder time to overtake, if the lock ends too early. */
    private static void pause() {
        unchecked(() -> Thread.sleep(30));
    }

    private static void unchecked(ThrowingCallable work) {
        try {
            work.call();
        } catch (RuntimeException | Error failed) {
            throw failed;
        } catch (Throwable failed) {
            throw new AssertionError(failed);
        }
    }
}
