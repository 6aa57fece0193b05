package io.claviger.examples.shop;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("full") // starts two applications
class TwoInstancesE2eTest {
    @Test
    @Timeout(180)
    void theOtherInstanceTakesOver() throws Exception {
        assertThat(new TwoInstances().withServer()).isEqualTo(TwoInstances.EXPECTED);
    }
}
