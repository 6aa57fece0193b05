package io.claviger.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that labels become programs and hosts. */
class ParsedClientLabelTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            nullValues = "-",
            value = {
                "ada@db1 pid 4711 claviger run backup.sh | backup.sh        | db1           | ada",
                "db1 pid 4711 com.example.Main           | com.example.Main | db1           | -",
                "LDLM client 10.0.0.7:4711               | LDLM client      | 10.0.0.7:4711 | -",
                "LDLM REST client at [::1]:4711          | LDLM REST client | [::1]:4711    | -",
                "HTTP client at 10.0.0.7                 | HTTP client      | 10.0.0.7      | -",
                "/127.0.0.1:4711                         | text client      | 127.0.0.1:4711 | -",
                "payroll                                 | payroll          | -             | -",
                "cafe                                    | cafe             | -             | -",
            })
    void aLabelDescribesAClient(String label, String program, String host, String user) {
        assertThat(ParsedClientLabel.of(label))
                .extracting(ParsedClientLabel::program, ParsedClientLabel::host, ParsedClientLabel::user)
                .containsExactly(program, host, user);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            nullValues = "-",
            value = {
                "billing: ada@db1 pid 4711 export.py | billing | export.py   | db1",
                "ci-2.eu: /127.0.0.1:4711            | ci-2.eu | text client | 127.0.0.1:4711",
                "billing: ops: payroll               | billing | ops: payroll | -",
                "root@db1 pid 1 echo: x              | -       | echo: x     | db1",
                "10.0.0.7:4711                       | -       | text client | 10.0.0.7:4711",
            })
    void onlyAServerWithAnAccessFileReadsAnIdentityFromALabel(
            String label, String identity, String program, String host) {
        assertThat(SessionLabelFormat.WITH_IDENTITY.client(label))
                .extracting(
                        ParsedClientLabel::label,
                        ParsedClientLabel::identity,
                        ParsedClientLabel::program,
                        ParsedClientLabel::host)
                .containsExactly(label, identity, program, host);
        assertThat(SessionLabelFormat.PLAIN.client(label)).isEqualTo(ParsedClientLabel.of(label));
    }
}
