package io.claviger.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.UnavailableException;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.options.ConnectionUrls;
import io.claviger.mysql.MySqlSchema;
import io.claviger.postgresql.PostgresSchema;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the commands do with the URL of a database before they connect. */
class DatabaseOptionsTest {
    private static final String URL = "postgresql://app:s3cret@db.invalid/shop";

    private static String refusal(String... args) throws Exception {
        InProcessCli run = InProcessCli.start(new BackendClientFactory(), args);
        assertThat(run.status()).as(run.err()).isEqualTo(2);
        assertThat(run.out() + run.err()).doesNotContain("s3c");
        return run.err();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "history | claviger once ls",
                "top | watch claviger ls",
                "cluster status | claviger status",
                "hold --session-ttl 0 x | between 1 s and 10 min",
                "hold --session-ttl 1h x | Use 1s to 10m",
                "ls --tls | sslrootcert=system",
                "ls --tls=false | sslmode=disable",
                "ls --tls-ca ca.pem | sslrootcert=FILE",
                "ls --tls-cert a.pem --tls-key a.key | sslcert=FILE",
            })
    void aRefusalSaysWhatToUse(String line, String remedy) throws Exception {
        assertThat(refusal((line + " --url " + URL).split(" ", -1))).contains(remedy);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "history --url MYSQL | claviger once ls",
                "cluster status --url MYSQL | claviger status",
                "acquire --lease 1m --handle /none/h x --url MYSQL | claviger run",
                "hold --session-ttl 0 x --url MYSQL | between 1 s and 10 min",
                "ls --tls --url MYSQL | ssl-mode=VERIFY_IDENTITY",
                "ls --tls=false --url MYSQL | ssl-mode=DISABLED",
                "ls --tls-ca ca.pem --url MYSQL | ssl-ca=FILE",
                "ls --tls-cert a.pem --tls-key a.key --url MYSQL | jdbc:mariadb:",
                "ls --tls-ca ca.pem --url jdbc:mariadb://127.0.0.1:1/shop?password=s3cret | serverSslCert=FILE",
                "ls --url jdbc:mysql://127.0.0.1:1,127.0.0.1:2/shop?password=s3cret | only one host",
                "ls --tls --url jdbc:mysql://127.0.0.1:1/shop | sslMode=VERIFY_IDENTITY",
                "schema --pause | needs --mysql",
                "schema --mysql --schema a | another database",
                "schema --mysql --grant-admin a | Use --grant",
                "schema --mysql --pause --grant a | cannot be combined",
                "schema --mysql --grant app, | invalid account",
                "schema --mysql --grant app@ | invalid account",
                "schema --mysql --grant a`b | invalid account",
                "schema --mysql --grant a@b\\ | invalid account",
            })
    void aRefusalForMySqlSaysWhatToUse(String line, String remedy) throws Exception {
        assertThat(refusal(line.replace("MYSQL", "mysql://app:s3cret@127.0.0.1:1/shop")
                        .split(" ", -1)))
                .contains(remedy);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "postgresql://app:s3cret@db.invalid:port/shop",
                "postgresql://app:s3c%ret@db.invalid/shop",
                "postgresql+psycopg2://app:s3cret@db.invalid/shop",
                "POSTGRES://app:s3cret@db.invalid/shop",
                "postgre://app:s3c /?ret@db.invalid/shop",
                "mysql://app:s3cret@db.invalid:port/shop",
                "mysql://app:s3cret@db.invalid",
                "mysql+pymysql://app:s3cret@db.invalid/shop",
                "jdbc:mysql://app:s3cret@db.invalid",
                "jdbc:mariadb://app:s3cret@127.0.0.1/shop",
                "jdbc:sqlserver://db.invalid;password=s3cret",
                "host=db.invalid password=s3cret",
                "app:s3cret@db.invalid/shop",
                "claviger://app:s3cret@db.invalid:1",
            })
    void aWrongUrlIsRefusedWithoutItsPassword(String url) throws Exception {
        assertThat(refusal("ls", "--url", url)).contains("--url");
        assertThat(refusal("kv", "get", "k", "--url", url)).contains("--url");
    }

    @Test
    void aUrlInTheWrongPlaceIsRefusedWithoutItsPassword() throws Exception {
        assertThat(refusal("schema", URL)).contains("db.invalid");
    }

    @ParameterizedTest
    @CsvSource({
        "postgresql://app:p%40ss@db/shop?schema=a, postgresql://app@db/shop?schema=a",
        "postgresql://app:p@s/s?x@db/shop, postgresql://app@db/shop",
        "jdbc:postgresql://db:1/shop?user=a@b&password=p&sslpassword=q, jdbc:postgresql://db:1/shop?user=a@b",
        "jdbc:mariadb://db/shop?user=a&password=p&password2=q&keyStorePassword=r, jdbc:mariadb://db/shop?user=a",
        "postgres://db/shop?password=p&password-file=f, postgres://db/shop?password-file=f",
    })
    void aPrintedCommandKeepsAllButThePassword(String url, String printed) {
        assertThat(ConnectionUrls.withoutPassword(url)).isEqualTo(printed);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "postgres",
                "postgres:7654",
                "postgres:7654,other",
                "jdbc:7654?label=a",
                "mysql",
                "mariadb:7654 ,b"
            })
    void aServerMayHaveTheNameOfAScheme(String url) {
        assertThat(ConnectionUrls.isDatabase(url)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "lock1, postgres://db/shop, false",
        "postgres://db/shop, lock1, false",
        "postgres://db/shop, jdbc:postgresql://db/shop, true",
        "postgres://db/shop, '', true",
        "lock1, lock1:7000, true",
        "lock1, mysql://db/shop, false",
        "mysql://db/shop, lock1, false",
        "postgres://db/shop, mysql://db/shop, false",
        "mysql://db/shop, jdbc:postgresql://db/shop, false",
        "mysql://db/shop, jdbc:mariadb://db/shop, true",
        "mysql://db/shop, '', true",
    })
    void thePasswordOfAFileStaysWithItsKind(String ofFile, String given, boolean applies, @TempDir Path home)
            throws Exception {
        Files.writeString(
                Files.createDirectories(home.resolve("host")).resolve("client.yaml"),
                "url: " + ofFile + "\npassword-file: password\n");
        List<ConnectionSettings> opened = new ArrayList<>();
        ConnectionSettings.ClientFactory opener = connection -> {
            opened.add(connection);
            throw new UnavailableException("there is no server");
        };
        InProcessCli run =
                InProcessCli.start(opener, Map.of("HOME", home.toString(), "CLAVIGER_URL", given), "kv", "get", "k");
        assertThat(run.status()).as(run.err()).isEqualTo(125);
        assertThat(opened.get(0).options().secretFiles()).hasSize(applies ? 1 : 0);
    }

    @Test
    void schemaQuotesItsNames() throws Exception {
        InProcessCli run = InProcessCli.start(
                new BackendClientFactory(), "schema", "--schema", "My locks", "--grant", "app, a\"b");
        assertThat(run.status()).as(run.err()).isZero();
        assertThat(new String(run.bytes(), UTF_8))
                .startsWith(PostgresSchema.sql("My locks"))
                .contains("\nGRANT USAGE ON SCHEMA \"My locks\" TO \"app\", \"a\"\"b\";\n");
        assertThat(refusal("schema", "--schema", "a$b")).contains("--schema", "invalid schema name");
        assertThat(refusal("schema", "--grant", "app,")).contains("--grant", "invalid role");
    }

    private static String schema(Map<String, String> environment, String... args) throws Exception {
        InProcessCli run = InProcessCli.start(new BackendClientFactory(), environment, args);
        assertThat(run.status()).as(run.err()).isZero();
        return new String(run.bytes(), UTF_8);
    }

    @Test
    void schemaQuotesTheAccountsOfMySql() throws Exception {
        assertThat(schema(Map.of(), "schema", "--mysql", "--grant", "app, 'ops'@'10.%',o'b@c@db"))
                .startsWith(MySqlSchema.sql())
                .endsWith("DELETE ON claviger_control TO `app`@`%`, `ops`@`10.%`, `o'b@c`@`db`;\n");
    }

    @Test
    void noVariableSelectsMySqlOrThePause() throws Exception {
        Map<String, String> variables = Map.of("CLAVIGER_MYSQL", "true", "CLAVIGER_PAUSE", "true");
        assertThat(schema(variables, "schema")).isEqualTo(PostgresSchema.sql());
        assertThat(schema(variables, "schema", "--mysql")).isEqualTo(MySqlSchema.sql());
        assertThat(schema(Map.of("CLAVIGER_GRANT", "app"), "schema", "--mysql", "--pause"))
                .isEqualTo(MySqlSchema.pauseSql() + ";\nCOMMIT;\n");
    }
}
