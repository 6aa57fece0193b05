package io.claviger.lab.bench.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.lab.bench.client.CycleSettings.LockNameMode;
import org.junit.jupiter.api.Test;

class CycleSettingsTest {
    @Test
    void aMissingSettingHasItsDefault() {
        assertThat(CycleSettings.parse("names=own"))
                .isEqualTo(new CycleSettings(LockNameMode.OWN, 16, 0, 0, 0, 200, 500));
    }

    @Test
    void everySettingIsRead() {
        assertThat(CycleSettings.parse("names=one threads=8 work=3 pause=5 distance=4 settle=1 measure=2"))
                .isEqualTo(new CycleSettings(LockNameMode.ONE, 8, 3, 5, 4, 1, 2));
    }

    @Test
    void mistakesAreNamed() {
        assertMistake("missing: names=", "threads=1");
        assertMistake("names is own or one, not 'two'", "names=two");
        assertMistake("threads is a number from 1 to 10000, not ''", "names=own threads=");
        assertMistake("measure is a number from 1 to 600000, not '0'", "names=own measure=0");
        assertMistake("unknown: [colour]", "names=own colour=red");
        assertMistake("not name=value: own", "own");
    }

    private static void assertMistake(String message, String line) {
        assertThatThrownBy(() -> CycleSettings.parse(line))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage(message);
    }
}
