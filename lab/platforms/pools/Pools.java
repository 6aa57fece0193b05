import com.alibaba.druid.pool.DruidDataSource;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.client.RemoteAdmin;
import io.claviger.fence.FencedDataSource;
import io.claviger.fence.Receipts;
import io.claviger.fence.StaleTokenException;
import io.claviger.kv.ListOptions;
import io.claviger.kv.Value;
import io.claviger.mysql.MySqlConfig;
import io.claviger.mysql.MySqlSchema;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.BasicDataSource;

/** Uses Claviger through each pool. The arguments are a JDBC URL without a database, and a prefix for new databases. */
public final class Pools {
    private static final int SIZE = 6;
    private static final int CROWD = 32;

    private final Connection root;
    private final String name;
    private final DataSource pool;

    private Pools(Connection root, String name, DataSource pool) {
        this.root = root;
        this.name = name;
        this.pool = pool;
    }

    public static void main(String[] args) throws Exception {
        for (String kind : List.of("tomcat", "dbcp", "druid")) {
            String name = args[1] + "_" + kind;
            try (Connection root = DriverManager.getConnection(args[0], "root", "")) {
                install(root, name);
                new Pools(root, name, open(kind, args[0] + name, name)).run();
            }
            System.out.println("works: " + kind);
        }
    }

    private static void install(Connection root, String name) throws SQLException {
        sql(root, "CREATE DATABASE " + name);
        sql(root, "CREATE USER " + name + " IDENTIFIED BY 'test'");
        sql(root, "GRANT SELECT, INSERT, UPDATE, DELETE ON " + name + ".* TO " + name);
        root.setCatalog(name);
        for (String statement : MySqlSchema.statements()) {
            sql(root, statement);
        }
        sql(root, "CREATE TABLE charge (id int)");
        sql(root, "CREATE TABLE claviger_fence (name varbinary(700) PRIMARY KEY, token bigint NOT NULL)");
        sql(root, "CREATE TABLE claviger_receipt (id char(64) PRIMARY KEY, job blob NOT NULL, run_key blob NOT NULL,"
                + " result mediumblob, created timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP)");
    }

    /** Leaves the tests of connections at each pool's defaults. */
    private static DataSource open(String kind, String url, String user) throws SQLException {
        if (kind.equals("tomcat")) {
            var pool = new org.apache.tomcat.jdbc.pool.DataSource();
            pool.setDriverClassName(DriverManager.getDriver(url).getClass().getName());
            pool.setUrl(url);
            pool.setUsername(user);
            pool.setPassword("test");
            pool.setMaxActive(SIZE);
            return pool;
        }
        if (kind.equals("dbcp")) {
            BasicDataSource pool = new BasicDataSource();
            pool.setUrl(url);
            pool.setUsername(user);
            pool.setPassword("test");
            pool.setMaxTotal(SIZE);
            return pool;
        }
        DruidDataSource pool = new DruidDataSource();
        pool.setUrl(url);
        pool.setUsername(user);
        pool.setPassword("test");
        pool.setMaxActive(SIZE);
        pool.setMaxWait(60_000);
        pool.setPoolPreparedStatements(true);
        pool.setFilters("stat,wall,slf4j");
        pool.setConnectionProperties("druid.stat.mergeSql=true");
        return pool;
    }

    private void run() throws Exception {
        MySqlConfig config = MySqlConfig.of(pool).toBuilder()
                .connectTimeout(Duration.ofSeconds(30))
                .sessionTtl(Duration.ofMinutes(2))
                .build();
        // This comes first, because calls repeat alone if their shared statement meets a killed connection of the pool.
        try (LockClient client = config.toBuilder().shareStatements(true).build().connect()) {
            shareStatements(client);
        }
        try (LockClient client = config.connect()) {
            Lease held = client.lock("leader").acquire();
            check(client.lock("leader").tryAcquire().isEmpty(), "a held lock is taken");
            try (RemoteAdmin admin = config.connectAdmin()) {
                check(admin.status().holders() == 1, "an administrator sees the holder");
            }
            useFence(client);
            useReceipts(client);
            outlastReadOnlyServer(client);
            checkPoolIsWhole();
            for (String id : sql(root, "SELECT id FROM information_schema.processlist WHERE user = '" + name + "'")) {
                sql(root, "KILL " + id);
            }
            held.renew();
            held.release();
            check(client.lock("leader").tryAcquire().isPresent(), "the client replaces a killed connection");
        }
    }

    private void shareStatements(LockClient client) throws SQLException {
        sql(root, "SET GLOBAL log_output = 'TABLE', GLOBAL general_log = ON");
        List<Optional<Lease>> leases = together(i -> client.lock("crowd/" + i).tryAcquireAsync());
        together(i -> client.keyValues().ifHolding(leases.get(i).orElseThrow()).putAsync("k" + i, Value.text("v")));
        together(i -> leases.get(i).orElseThrow().releaseAsync());
        sql(root, "SET GLOBAL general_log = OFF");
        String logged = "SELECT 1 FROM mysql.general_log WHERE user_host LIKE '%" + name + "%' AND argument LIKE ";
        for (String part : List.of("SKIP LOCKED", "UNION ALL", "CASE id")) {
            check(!sql(root, logged + "'%" + part + "%'").isEmpty(), "the server gets a statement with " + part);
        }
    }

    /** Starts calls while the table is locked, so that they wait together. Returns their results. */
    private <T> List<T> together(IntFunction<CompletableFuture<T>> call) throws SQLException {
        sql(root, "LOCK TABLES claviger WRITE");
        List<CompletableFuture<T>> calls = IntStream.range(0, CROWD).mapToObj(call).toList();
        sql(root, "UNLOCK TABLES");
        return calls.stream().map(CompletableFuture::join).toList();
    }

    private void useFence(LockClient client) throws Exception {
        DataSource fenced = FencedDataSource.over(pool);
        client.runLocked("order", lease -> {
            try (Connection outer = fenced.getConnection()) {
                outer.setAutoCommit(false);
                sql(outer, "INSERT INTO charge VALUES (1)");
                transaction(fenced, "INSERT INTO charge VALUES (2)");
                outer.commit();
                outer.setAutoCommit(true);
            }
            // A known issue: with Connector/J, Druid closes a connection whose write a replica has refused.
            if (!name.endsWith("mysql_druid")) {
                sql(root, "SET GLOBAL read_only = ON");
                transaction(fenced, "SELECT id FROM charge");
                sql(root, "SET GLOBAL read_only = OFF");
            }
            sql(root, "UPDATE claviger_fence SET token = token + 1");
            try {
                transaction(fenced, "INSERT INTO charge VALUES (3)");
            } catch (StaleTokenException refused) {
                // The check below shows that.
            }
            // The fence also has a row for the lease that this thread keeps.
            sql(root, "UPDATE claviger_fence SET token = token - 1");
        });
        check(sql(root, "SELECT id FROM charge ORDER BY id").equals(List.of("1", "2")), "only the holder commits");
    }

    private void useReceipts(LockClient client) throws Exception {
        Receipts receipts = Receipts.in(FencedDataSource.over(pool));
        for (int call = 0; call < 2; call++) {
            receipts.run(client.once("invoice", "7"), (attempt, work) -> sql(work, "INSERT INTO charge VALUES (7)"));
            check(!client.keyValues().list("", ListOptions.DEFAULT).entries().isEmpty(), "the job has a record");
            sql(root, "DELETE FROM claviger WHERE id LIKE 'R%'");
        }
        try {
            receipts.run(client.once("invoice", "8"), (attempt, work) -> {
                sql(work, "INSERT INTO charge VALUES (8)");
                throw new ArithmeticException();
            });
        } catch (ArithmeticException rolledBack) {
            // The check below shows that.
        }
        check(sql(root, "SELECT id FROM charge WHERE id > 6").equals(List.of("7")), "work commits once or not at all");
        sql(root, "UPDATE claviger_receipt SET created = created - INTERVAL 2 DAY");
        check(receipts.trim(Duration.ofDays(1)) == 1, "an old receipt is deleted");
    }

    private void outlastReadOnlyServer(LockClient client) throws Exception {
        String connections = "SELECT id FROM information_schema.processlist WHERE user = '" + name + "'";
        List<String> before = sql(root, connections);
        sql(root, "SET GLOBAL read_only = ON");
        var lease = client.lock("later").tryAcquireAsync();
        while (sql(root, connections).containsAll(before)) {
            check(!lease.isDone(), "the client ends its connection to a read-only server");
            Thread.sleep(20);
        }
        sql(root, "SET GLOBAL read_only = OFF");
        lease.join().orElseThrow().release();
    }

    /** Borrows all connections but the client's own, so it fails if the client has left a dead one, or has lost one. */
    private void checkPoolIsWhole() throws SQLException {
        List<Connection> all = new ArrayList<>();
        while (all.size() < SIZE - 1) {
            all.add(pool.getConnection());
        }
        for (Connection connection : all) {
            try (connection) {
                sql(connection, "SELECT id FROM charge");
            }
        }
    }

    private static void transaction(DataSource source, String statement) throws SQLException {
        try (Connection connection = source.getConnection()) {
            connection.setAutoCommit(false);
            try {
                sql(connection, statement);
                connection.commit();
            } finally {
                connection.rollback();
                connection.setAutoCommit(true);
            }
        }
    }

    /** Runs a statement, and returns its first column. */
    private static List<String> sql(Connection connection, String text) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            List<String> values = new ArrayList<>();
            if (statement.execute(text)) {
                ResultSet rows = statement.getResultSet();
                while (rows.next()) {
                    values.add(rows.getString(1));
                }
            }
            return values;
        }
    }

    private void check(boolean holds, String promise) {
        if (!holds) {
            throw new AssertionError("not true with " + name + ": " + promise);
        }
    }
}
