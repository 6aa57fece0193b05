package io.claviger.internal.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ClientLabelTest {
    @Test
    void onlyTheLabelForAServerNamesTheUser() {
        String forTable = ClientLabel.TABLE.ofThisProcess("backup");

        assertThat(forTable).matches("[^@ ]+ pid " + ProcessHandle.current().pid() + " backup");
        assertThat(ClientLabel.SERVER.ofThisProcess("backup")).endsWith("@" + forTable);
    }

    @Test
    void eachLabelHasItsOwnLimit() {
        assertThat(ClientLabel.SERVER.ofThisProcess("x".repeat(2_000))).hasSize(1_024);
        assertThat(ClientLabel.TABLE.ofThisProcess("x".repeat(2_000))).hasSize(256);
    }

    @Test
    void aCharacterIsNeverSplit() {
        assertThat(ClientLabel.TABLE.truncate("x".repeat(255) + Character.toString(0x1F512)))
                .isEqualTo("x".repeat(255));
    }
}
