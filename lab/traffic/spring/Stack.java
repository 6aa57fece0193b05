package traffic;

import java.util.Arrays;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** The set-up of an application, as a line of stacks.txt names it. */
record Stack(String name, Set<Word> words) {
    enum Word {
        /** JdbcTemplate with the transaction manager for JDBC. */
        JDBC,
        /** MyBatis with the transaction manager for JDBC. */
        MYBATIS,
        /** Hibernate with the transaction manager for JPA. */
        JPA,
        /** EclipseLink with the transaction manager for JPA. */
        ECLIPSELINK,
        /** Hibernate's own API and transaction manager. */
        HIBERNATE,

        /** The pool has auto-commit off. */
        MANUAL,
        /** The driver reports that auto-commit is off, although it is on in the server. That happens only on MariaDB. */
        MISREPORTED,
        /** A transaction takes its connection at its first statement, as with {@code provider_disables_autocommit}. */
        DELAYED,
        /** Hibernate releases its connection after each transaction. */
        RELEASE,
        /** Hibernate collects statistics, and may log those of each session. */
        STATISTICS,
        /** Writes wait for the commit. */
        BATCH,
        /** A subclass of the manager for JPA prints a line for each of its transactions. */
        HOOKS,
        /** Transactions have a low order among the advice. */
        ORDERED,
        /** The factory and the manager have no DataSource. */
        NOSOURCE,
        /** One of the callers has a transaction on a second DataSource. */
        TWO,
        /** The property {@code claviger.fence} is set. */
        FENCE,

        /** Spring's LazyConnectionDataSourceProxy. */
        LAZY,
        /** The lazy proxy has a DataSource for read-only transactions. */
        READPOOL,
        /** Spring's TransactionAwareDataSourceProxy. */
        TXAWARE,
        /** The outermost DataSource is a decorator, such as one that logs statements. */
        DECORATED,
        /** A router sends read-only transactions to a replica. */
        REPLICA,
        /** A router sends everything but writing transactions to a replica. */
        TXREPLICA,

        /** Spring's router chooses the tenant's database. */
        ROUTER,
        /** A router that does not extend Spring's chooses the tenant's database. */
        OWNROUTER,
        /** The DataSource sets the tenant's schema on each connection that it lends. */
        SESSION,
        /** Hibernate's tenants share their tables, with {@code @TenantId}. */
        COLUMN,
        /** A MultiTenantConnectionProvider sets the tenant's schema. */
        SCHEMA,
        /** A MultiTenantConnectionProvider chooses the tenant's database. */
        DATABASE,
        /** A TenantSchemaMapper of Hibernate 7 names the tenant's schema. */
        MAPPER,
        /** A plain ConnectionProvider sets the tenant's schema, so Hibernate knows of no tenants. */
        PROVIDER,

        /** The tenant is chosen before the call. */
        EARLY,
        /** An aspect chooses the tenant under the lock, just before the transaction. */
        LATE,
        /** The method chooses its tenant. */
        INSIDE,
        /** There is no default tenant. */
        STRICT
    }

    static Stack parse(String line) {
        return new Stack(
                line,
                Arrays.stream(line.toUpperCase(Locale.ROOT).split("\\+"))
                        .map(Word::valueOf)
                        .collect(Collectors.toSet()));
    }

    /** Returns whether the stack has one of these words. */
    boolean has(Word... any) {
        return Arrays.stream(any).anyMatch(words::contains);
    }
}
