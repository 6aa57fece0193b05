package io.claviger.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that labels become programs and hosts. */
class ClientTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            nullValues = "-",
            value = {
                "ada@db1 pid 4711 claviger run backup.sh | backup.sh        | db1           | ada",
                "db1 pid 4711 com.example.Main           | com.example.Main | db1           | -",
                "LDLM client 10.0.0.7:4711               | LDLM client      | 10.0.0.7:4711 | -",
                "LDLM REST client at [::1]:4711          | LDLM REST client | [::1]:4711    | -",
                "/127.0.0.1:4711                         | text client      | 127.0.0.1:4711 | -",
                "payroll                                 | payroll          | -             | -",
                "cafe                                    | cafe             | -             | -",
            })
    void aLabelDescribesAClient(String label, String program, String host, String user) {
        assertThat(Client.of(label))
                .extracting(Client::program, Client::host, Client::user)
                .containsExactly(program, host, user);
    }
}
