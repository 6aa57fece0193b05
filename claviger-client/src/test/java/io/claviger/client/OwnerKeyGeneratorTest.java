package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that owner keys are random. */
class OwnerKeyGeneratorTest {
    @Test
    void keysOfManyBlocksDiffer() {
        assertThat(Stream.generate(OwnerKeyGenerator::next).limit(1_000)).doesNotHaveDuplicates();
    }
}
