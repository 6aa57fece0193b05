package io.claviger.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JvmNetworkPropertiesTest {
    @Test
    void takesOnlyThePropertiesOfTheNetwork_withJavasQuotes() {
        assertThat(JvmNetworkProperties.properties("-Xmx8g\t-Dfile.encoding=X -Dhttps.proxyHost=a -Dhttps.proxyHost=b\n"
                        + "-Djavax.net.ssl.trustStore=\"/a b\"/c '-Dhttp.nonProxyHosts=\"x\"|y=z' -Djava.net.flag "
                        + "-javaagent:http.jar -Dclaviger.name=lynk"))
                .isEqualTo(Map.of(
                        "https.proxyHost", "b",
                        "javax.net.ssl.trustStore", "/a b/c",
                        "http.nonProxyHosts", "\"x\"|y=z",
                        "java.net.flag", ""));
    }

    @Test
    void readsFilesOfOptions(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(
                directory.resolve("options"),
                "# the proxy's name\r\n-Xmx8g\r\n-DsocksProxyHost=a # -DsocksProxyPort=1\r\n");
        assertThat(JvmNetworkProperties.properties("@/no/such/file @" + file)).isEqualTo(Map.of("socksProxyHost", "a"));
        assertThat(JvmNetworkProperties.properties("-XX:VMOptionsFile=" + file))
                .isEqualTo(Map.of("socksProxyHost", "a"));
    }
}
