package io.claviger.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Gives psql and the client the same URL and variables. Both must accept or refuse the same server. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LikePsqlTest {
    private TestPostgres server;

    @BeforeAll
    void start() {
        server = TestPostgres.start();
        server.sql("CREATE ROLE web LOGIN; CREATE ROLE plain LOGIN; CREATE ROLE scram LOGIN PASSWORD 'example'");
        server.shell("""
                umask 077
                key() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$1 -keyout $1.key -out $1.crt "${@:2}"; }
                key ca; key other
                key localhost -CA ca.crt -CAkey ca.key; key web -CA ca.crt -CAkey ca.key
                openssl ec -in web.key -out sec1.key
                openssl pkey -in web.key -aes256 -passout pass:example -out secret.key
                printf '%s\\n' '[ca]' default_ca=own '[own]' database=index default_md=sha256 default_crl_days=2 >ca.conf; touch index
                ca() { openssl ca -config ca.conf -cert ca.crt -keyfile ca.key "$@"; }
                ca -gencrl -out empty.crl; ca -revoke localhost.crt; ca -gencrl -out revoked.crl
                mkdir -p {good,bad,revoked,locked}/.postgresql lists clean
                cp revoked.crl lists; cp empty.crl clean; openssl rehash lists clean
                cp ca.crt good/.postgresql/root.crt; cp other.crt bad/.postgresql/root.crt
                cp web.crt good/.postgresql/postgresql.crt; cp web.key good/.postgresql/postgresql.key
                cp web.crt locked/.postgresql/postgresql.crt; cp secret.key locked/.postgresql/postgresql.key
                cp ca.crt revoked/.postgresql/root.crt; cp revoked.crl revoked/.postgresql/root.crl
                printf '%s\\n' '[strict]' sslmode=verify-ca "sslrootcert=$PWD/other.crt" '[lax]' sslmode=disable >.pg_service.conf
                cp localhost.key data/server.key; cp localhost.crt data/server.crt; cp ca.crt data
                chown --reference data data/server.* data/ca.crt
                printf '%s\\n' 'ssl = on' "ssl_ca_file = 'ca.crt'" "ssl_max_protocol_version = 'TLSv1.2'" >>data/postgresql.conf
                printf '%s all %s 127.0.0.1/32 %s\\n' hostssl web cert hostnossl plain trust host scram scram-sha-256 host test trust >data/pg_hba.conf
                """);
        server.control("restart");
    }

    @AfterAll
    void stop() {
        if (server != null) {
            server.close();
        }
    }

    /** A tilde stands for the folder with the files. The last column has words of the client's refusal. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            test@localhost  | sslmode=require                                   | ''                                |
            test@127.0.0.1  | sslmode=require&sslrootcert=~/ca.crt              | ''                                |
            test@localhost  | sslmode=require&sslrootcert=~/missing             | ''                                |
            test@localhost  | sslmode=require&sslrootcert=~/other.crt           | ''                                | not trusted
            test@localhost  | sslmode=require                                   | PGSSLROOTCERT=~/other.crt         | not trusted
            test@localhost  | sslmode=require                                   | HOME=~/bad                        | not trusted
            test@localhost  | sslmode=prefer                                    | HOME=~/bad                        |
            test@localhost  | sslmode=verify-full                               | HOME=~/good                       |
            test@127.0.0.1  | sslmode=verify-full                               | HOME=~/good                       | hostname
            test@localhost  | sslmode=verify-full&hostaddr=127.0.0.1            | HOME=~/good                       |
            test@localhost  | ''                                                | PGHOSTADDR=127.0.0.2              | refused
            test@localhost  | sslmode=verify-full&sslrootcert=system            | ''                                | not trusted
            test@localhost  | ''                                                | PGSERVICE=strict                  | not trusted
            test@localhost  | sslmode=require&sslcrl=~/empty.crl                | HOME=~/good                       |
            test@localhost  | sslmode=require&sslcrldir=~/clean                 | HOME=~/good                       |
            test@localhost  | sslmode=require&sslrootcert=~/ca.crt              | PGSSLCRL=~/revoked.crl            | revoked
            test@localhost  | sslmode=require&sslrootcert=~/ca.crt              | PGSSLCRLDIR=~/lists               | revoked
            test@localhost  | sslmode=require                                   | HOME=~/revoked                    | revoked
            test@localhost  | sslmode=require&ssl_min_protocol_version=TLSv1.2  | ''                                |
            test@localhost  | sslmode=require                                   | PGSSLMINPROTOCOLVERSION=TLSv1.3   | SSL error
            test@localhost  | ''                                                | PGCHANNELBINDING=require          | Channel binding
            scram@localhost | password=example                                  | PGCHANNELBINDING=require          |
            test@localhost  | ''                                                | PGGSSENCMODE=require              | GSS
            plain@localhost | ''                                                | ''                                |
            plain@localhost | ''                                                | PGREQUIRESSL=1                    | pg_hba.conf
            plain@localhost | ssl=true                                          | PGSSLMODE=disable                 | pg_hba.conf
            plain@localhost | ssl=true&sslrootcert=~/ca.crt                     | PGSERVICE=lax                     | pg_hba.conf
            plain@localhost | sslmode=disable&ssl=true                          | ''                                | pg_hba.conf
            test@localhost  | sslpassword=wrong                                 | HOME=~/locked                     |
            test@localhost  | ''                                                | PGSSLCERT=~/web.crt               |
            web@localhost   | sslcert=~/web.crt&sslkey=~/web.key                | ''                                |
            web@localhost   | sslcert=~/web.crt                                 | PGSSLKEY=~/sec1.key               |
            web@localhost   | ''                                                | HOME=~/good                       |
            web@localhost   | sslkey=~/secret.key&sslpassword=example           | PGSSLCERT=~/web.crt               |
            web@localhost   | sslkey=~/secret.key&sslpassword=wrong             | PGSSLCERT=~/web.crt               | sslpassword
            web@localhost   | sslkey=~/other.key                                | PGSSLCERT=~/web.crt               | does not fit
            test@localhost  | sslmode=require                                   | PGSSLCERT=~/missing               |
            """)
    void P10_theChecksOfTlsMeanWhatTheyMeanForPsql(String login, String options, String variable, String refusal) {
        String folder = server.folder().toString();
        String url = "postgresql://" + login + ":" + server.port() + "/postgres?" + options.replace("~", folder);
        String assignment = variable.replace("~", folder);
        Map<String, String> environment = new HashMap<>(Map.of("HOME", folder));
        if (!assignment.isEmpty()) {
            environment.put(assignment.split("=", 2)[0], assignment.split("=", 2)[1]);
        }
        assertThat(server.shell(
                        "HOME=$PWD " + assignment + " sql -w '" + url + "' -c '' && echo accepts || echo refuses"))
                .endsWith(refusal == null ? "accepts" : "refuses");

        UrlConnectionSource source = new UrlConnectionSource(PostgresUrl.parse(url, environment), Optional.empty());
        DatabaseConnection.Settings settings =
                new DatabaseConnection.Settings(source, "unused", Optional.empty(), TestPostgres.TIMEOUT, false);
        assertThat(Optional.ofNullable(catchThrowable(
                                () -> DatabaseConnection.open(settings).close()))
                        .map(failure -> PostgresErrorClassifier.describe(failure, settings)
                                .message())
                        .orElse("connected"))
                .contains(refusal == null ? "connected" : refusal);
    }
}
