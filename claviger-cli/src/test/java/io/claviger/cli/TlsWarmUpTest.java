package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.cli.command.CliContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TlsWarmUpTest {
    @ParameterizedTest
    @CsvSource({
        "ls, client.yaml, OTHER, false",
        "ls, ca.pem, OTHER, true",
        "ls --url=other, ca.pem, OTHER, false",
        "ls, ca.pem, CLAVIGER_URL, false",
        "ls --url other --tls-ca=a, client.yaml, OTHER, true",
        "ls, client.yaml, CLAVIGER_TLS_CA, true",
        "run x -- curl --tls, client.yaml, OTHER, false"
    })
    void onlyCommandsWithASignOfTls_payForIt(
            String command, String file, String variable, boolean expected, @TempDir Path folder) throws IOException {
        Files.createFile(folder.resolve(file));
        CliContext context = new CliContext(
                Map.of(variable, "a"), folder, new BackendClientFactory(), signal -> {}, System.in, System.out);

        assertThat(TlsWarmUp.isLikely(context, List.of(command.split(" ")))).isEqualTo(expected);
    }
}
