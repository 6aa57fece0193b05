package io.claviger.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LockClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reads URLs without connecting to them. */
class PostgresUrlTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            postgresql://app@db/shop                                | postgresql://app@db:5432/shop          |
            postgres://app:secret@db:6432                           | postgresql://app@db:6432/app           | secret
            postgresql://a%40b:s+%25@[::1]:1,b/my%20shop?           | postgresql://a@b@[::1]:1,b:5432/my shop | s+%
            postgresql://app:se/c@r?et@db/shop?sslmode=require      | postgresql://app@db:5432/shop          | se/c@r?et
            postgresql:///shop?host=a,b&port=1,2&user=me@corp       | postgresql://me@corp@a:1,b:2/shop      |
            jdbc:postgresql://db/shop?user=app&password=s+t&ssl     | postgresql://app@db:5432/shop          | s t
            postgresql://app@db/shop?password=password=             | postgresql://app@db:5432/shop          | password=
            postgresql://app:password%3D@db/shop                    | postgresql://app@db:5432/shop          | password=
            postgresql://app@db/?target_session_attrs=any&dbname=x  | postgresql://app@db:5432/x             |
            postgresql://app@db:1/shop?port=1                       | postgresql://app@db:1/shop             |
            jdbc:postgresql://db/shop?user=app&PGDBNAME=x           | postgresql://app@db:5432/x             |
            """)
    void readsTheFormsOfLibpqAndJdbc(String url, String shown, String password) {
        PostgresUrl parsed = PostgresUrl.parse(url, Map.of());
        assertThat(parsed).hasToString(shown);
        assertThat(parsed.properties().get("password")).isEqualTo(password);
    }

    @Test
    void aMistypedSchemeDoesNotShowThePassword() {
        for (String url : List.of("postgre://app:secret@db", "psql://db?password=secret", "host=db password=secret")) {
            assertThatThrownBy(() -> LockClient.connect(url))
                    .hasMessageContaining("postgresql://USER@HOST/DATABASE")
                    .hasMessageNotContaining("secret");
        }
    }

    @Test
    void takesWhatTheUrlLacksFromTheEnvironment() {
        Map<String, String> environment = Map.of("PGHOST", "h", "PGPORT", "7", "PGUSER", "u", "PGDATABASE", "d");
        assertThat(PostgresUrl.parse("postgresql://", environment)).hasToString("postgresql://u@h:7/d");
        assertThat(PostgresUrl.parse("postgresql://a@b:1/c", environment)).hasToString("postgresql://a@b:1/c");
    }

    @Test
    void separatesItsOwnOptionsFromThoseOfTheDriver() {
        String url = " 'postgresql://app@db/shop?schema=Jobs&session-ttl=30s&application_name=x&label=a+b&lazy=on'\n";
        PostgresConfig config = PostgresConfig.of(url, Map.of()).toBuilder().build();
        assertThat(List.of(config.schema(), config.sessionTtl().toString(), config.label()))
                .containsExactly("Jobs", "PT30S", "a+b");
        assertThat(config.lazy()).isTrue();
        assertThat(PostgresUrl.parse(url, Map.of()).properties())
                .isEqualTo(Map.of("user", "app", "ApplicationName", "x"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            postgresql://app:secret/shop                       | host or port
            postgresql://app:secret@db:1/shop?port=2           | contradicts
            postgresql://app:secret@db:1/shop?host=other       | contradicts
            postgresql://app:secret%@db/shop                   | %25
            postgresql://app:secret%00@db/shop                 | U+0000
            postgresql://app:1?secret=x@db/shop                | an option is unknown
            postgresql://db/shop?password=a&secret             | an option is unknown
            postgresql://app:secret@db/shop?shema=x            | option 'shema' is unknown
            postgresql://app:secret@::1/shop                   | brackets
            postgresql://app:secret@db:99999/shop              | host or port
            postgresql://app:secret@/shop?host=/run/postgresql | Unix domain socket
            postgresql:app:secret@db                           | does not begin with
            jdbc:mysql://db/shop?password=secret               | not PostgreSQL
            postgresql://app:secret@db/shop?session-ttl=0      | 1 s and 10 min
            postgresql://app:secret@db/shop?schema=a$$b        | invalid schema name
            postgresql://app:secret@db/shop?schema=            | lacks a value
            postgresql://app@db/shop&password=secret           | wrong place
            postgresql://app@db/shop&password=a@secret         | wrong place
            jdbc:postgresql://db/shop;Password=secret          | wrong place
            jdbc:postgresql://db/shop?user=a;password=secret   | wrong place
            postgresql://app@db/shop?schema=a?password=secret  | wrong place
            postgresql://app@db/shop?label=a,password=secret   | wrong place
            """)
    void namesTheMistakeButNotThePassword(String url, String problem) {
        assertThatThrownBy(() -> PostgresConfig.of(url, Map.of()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(problem)
                .satisfies(failure -> {
                    StringWriter trace = new StringWriter();
                    failure.printStackTrace(new PrintWriter(trace));
                    assertThat(trace.toString()).doesNotContain("secret");
                });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            postgresql://app@db          | dbname=shop         | dbname
            postgresql://db              | user=shop           | user
            postgresql:///shop           | host=db             | host
            postgresql://app@db/shop     | port=6432           | port
            postgresql://app@db/shop     | hostaddr=127.0.0.2  | hostaddr
            postgresql://app@db:1/shop   | port=6432           |
            postgresql://app@db/shop     | port=5432           |
            postgresql://app@db/shop     | dbname=other        |
            postgresql://app@db          | keepalives=1        |
            """)
    void P10_refusesAServiceOnlyIfItChoosesTheDatabase(String url, String line, String chosen, @TempDir Path home)
            throws IOException {
        Files.writeString(
                home.resolve(".pg_service.conf"), "[a]\nport=1\n[prod]\r\n# host=x\n" + line + "\r\n[b]\nport=2\n");
        Map.of("?service=prod", "", "", "prod").forEach((option, variable) -> {
            Map<String, String> environment = Map.of("HOME", home.toString(), "PGSERVICE", variable);
            if (chosen == null) {
                assertThat(PostgresUrl.parse(url + option, environment))
                        .hasToString(PostgresUrl.parse(url, Map.of()).toString());
            } else {
                assertThatThrownBy(() -> PostgresUrl.parse(url + option, environment))
                        .hasMessageContainingAll("service 'prod'", "would choose " + chosen);
            }
        });
    }

    @Test
    void passesOnTheOptionsOfAPlugIn() {
        assertThat(PostgresUrl.parse("jdbc:postgresql:///shop?cloudSqlInstance=p:r:i&socketFactory=a.B", Map.of())
                        .properties())
                .containsEntry("cloudSqlInstance", "p:r:i");
        assertThatThrownBy(() -> PostgresUrl.parse("jdbc:postgresql://db/shop?shema=x", Map.of()))
                .hasMessageContaining("'shema' is unknown");
    }

    @Test
    void P10_aListOfHostsThatWouldTakeItsPortsFromTheEnvironmentIsRefused() {
        assertThatThrownBy(() -> PostgresUrl.parse("postgresql://a:1,b/db", Map.of("PGPORT", "6432")))
                .hasMessageContaining("Write a port behind each host");
        for (String url : List.of("a:1,b:2/db", "a,b/db?port=1", "a/db", "/db?host=a,b")) {
            assertThat(PostgresUrl.parse("postgresql://" + url, Map.of("PGPORT", "6432"))
                            .hosts())
                    .isNotEmpty();
        }
        assertThat(PostgresUrl.parse("postgresql://a,b/db", Map.of("PGPORT", "5432"))
                        .hosts())
                .hasSize(2);
    }
}
