package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that owner keys are random. */
class KeysTest {
    @Test
    void keysOfManyBlocksDiffer() {
        assertThat(Stream.generate(Keys::next).limit(1_000)).doesNotHaveDuplicates();
    }
}
