package io.claviger.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which backend a URL selects. */
class BackendTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "lock1 | ServerBackend | claviger://lock1",
                "' a:1,[::1]:2 ' | ServerBackend | claviger://a:1,[::1]:2",
                "claviger:7654 | ServerBackend | claviger://claviger:7654",
                "postgres:7654 | ServerBackend | claviger://postgres:7654",
                "claviger+unix:/run/s | ServerBackend | claviger+unix:/run/s",
                "' postgres://db/shop' | DatabaseBackend | postgres://db/shop",
                "host=db | DatabaseBackend | host=db",
                "dynamodb:7654 | TableBackend | dynamodb:7654",
                "' dynamodb:locks ' | TableBackend | dynamodb:locks",
                "'dynamodb:locks?partition=a ' | TableBackend | 'dynamodb:locks?partition=a '",
                "local: | OtherBackend | local:",
                "http://lock1 | OtherBackend | http://lock1",
            })
    void allConnectionsOfACommandHaveTheBackendOfItsUrl(String typed, String type, String url) {
        ConnectionOptions options = new ConnectionOptions();
        options.url = typed;
        Backend backend = ConnectionSettings.of(options, "claviger ls").backend();
        assertThat(backend.getClass().getSimpleName()).isEqualTo(type);
        assertThat(backend.url()).isEqualTo(url);
        assertThat(ConnectionSettings.of(options, "claviger ls").backend()).isSameAs(backend);
    }
}
