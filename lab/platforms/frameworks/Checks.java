package shop;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.postgresql.PostgresConfig;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;

/** Uses the beans of an example in its framework. ../frameworks.py adds this class to the example, and judges the database. */
@Singleton
public class Checks {
    private final Accounts accounts;
    private final DataSource database;

    Checks(Accounts accounts, DataSource database) {
        this.accounts = accounts;
        this.database = database;
    }

    /** Checks the backends at the addresses in the variable BACKENDS, and charges 26 cents to account 1. */
    void run(DataSource ofLocks) throws InterruptedException, SQLException {
        String addresses = System.getenv("BACKENDS");
        if (addresses == null) {
            return;
        }
        for (String address : addresses.split(" ", -1)) {
            try (LockClient client = LockClient.connect(address)) {
                client.runLocked("probe", Lease::checkpoint);
            }
        }
        AtomicReference<LockClient> opened = new AtomicReference<>();
        String name = "rolled-back/" + ProcessHandle.current().pid();
        try {
            lockAndRollBack(ofLocks, opened, name);
        } catch (Rollback expected) {
            try (LockClient holder = opened.get();
                    LockClient other = LockClient.connect(System.getenv("JDBC_URL"))) {
                if (other.holders(name).size() != 1 || holder.holders(name).size() != 1) {
                    throw new AssertionError("a lock has ended with the application's transaction");
                }
            }
        }
        for (int i = 0; i < 25; i++) {
            accounts.charge(1, 1);
        }
        System.out.println("checked");
    }

    /** Neither the lock nor the charge may join this transaction, even if the client connects inside it. */
    @Transactional
    void lockAndRollBack(DataSource ofLocks, AtomicReference<LockClient> opened, String name)
            throws InterruptedException, SQLException {
        database.getConnection().close();
        opened.set(PostgresConfig.of(ofLocks).connect());
        opened.get().lock(name).acquire().checkpoint();
        accounts.charge(1, 1);
        throw new Rollback();
    }

    private static final class Rollback extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }
}
