package io.claviger.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CpuTimeReaderTest {
    @Test
    void cpuTimeOfEndedChildrenIsReadBehindANameWithSpaces() {
        String stat = "1234 (a (b) c) S 1 2 3 4 5 6 7 8 9 10 11 12 150 50 20 0 31 0";
        assertThat(CpuTimeReader.endedChildrenNanosOf(stat)).isEqualTo(2_000_000_000L);
    }

    @Test
    void cpuTimeOfTheMachineLeavesOutIdleTime() {
        assertThat(CpuTimeReader.machineNanosOf("cpu  1 2 3 1000 2000 4 5 6 0 0"))
                .isEqualTo(210_000_000L);
    }
}
