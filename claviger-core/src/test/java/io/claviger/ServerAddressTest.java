package io.claviger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerAddressTest {
    @ParameterizedTest
    @CsvSource({"h, h:99", "h:1, h:1", "[::1], [::1]:99", "[::1]:1, [::1]:1"})
    void theDefaultPortIsForAddressesWithoutOne(String text, String address) {
        assertThat(ServerAddress.parse(text, 99)).hasToString(address);
    }

    @Test
    void addressesAreEqualByHostAndPort() {
        assertThat(ServerAddress.parse("h:1"))
                .isEqualTo(new ServerAddress("h", 1))
                .hasSameHashCodeAs(new ServerAddress("h", 1))
                .isNotEqualTo(new ServerAddress("h", 2))
                .isNotEqualTo(new ServerAddress("g", 1));
    }

    @Test
    void anAddressWithoutBracketsIsRefused_withAnExampleThatHasTheDefaultPort() {
        assertThatThrownBy(() -> ServerAddress.parse("::1", 99))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageEndingWith("without brackets: [::1]:99");
    }
}
