package io.claviger.server.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the list of proxies, and the header that they send. */
class TrustedProxiesTest {
    private final TrustedProxies proxies =
            TrustedProxies.parse(" 10.0.0.0/23, fd00::/8\tLocalhost,[2001:db8::5],10.9.9.9/32\r\n");

    /** A semicolon separates the lines of the header. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            10.0.1.1    | 192.0.2.7                      | 192.0.2.7
            10.0.2.1    | 192.0.2.7                      |
            a00::1      | 192.0.2.7                      |
            10.9.9.9    | 192.0.2.1, 192.0.2.7           | 192.0.2.7
            fd12::1     | 192.0.2.1;192.0.2.7,10.0.0.2   | 192.0.2.7
            ::1         | "open quote, 192.0.2.7:4711    | 192.0.2.7
            2001:db8::5 | [2001:db8::7]:4711             | 2001:db8::7
            127.0.0.1   | 2001:db8::7, ::ffff:10.0.0.2   | 2001:db8::7
            127.0.0.1   | fe80::7%eth0                   | fe80::7
            127.0.0.1   | 192.0.2.1, unknown, 10.0.0.2   | 10.0.0.2
            127.0.0.1   | 192.0.2.1, localhost           |
            127.0.0.1   | 192.0.2.1,                     |
            """)
    void H8_theClientIsTheLastAddressThatIsNotTrusted(String peer, String header, @Nullable String client)
            throws Exception {
        assertThat(proxies.clientBehind(InetAddress.getByName(peer), List.of(header.split(";", -1)))
                        .map(NetUtil::toAddressString))
                .isEqualTo(Optional.ofNullable(client));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "proxy",
                "*",
                "10.0.0",
                "10.0.0.1:80",
                "http://10.0.0.1",
                "10.0.0.0/",
                "10.0.0.0/33",
                "10.0.0.5/24",
                "10.0.0.0/-1",
                "::/129",
                "0.0.0.0/0"
            })
    void aWrongEntryIsNamed(String entry) {
        assertThatThrownBy(() -> TrustedProxies.parse("::1," + entry))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("'" + entry + "'");
    }
}
