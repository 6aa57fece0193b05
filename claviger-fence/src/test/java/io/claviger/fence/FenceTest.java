package io.claviger.fence;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.FencingToken;
import java.util.List;
import org.junit.jupiter.api.Test;

class FenceTest {
    /** The filter runs again when a servlet includes another one. */
    @Test
    void aNestedDispatchRestoresTheFencesOfItsRequest() {
        List<Fence> outer = List.of(new Fence("a", new FencingToken(1)));
        Fence.receive(outer);
        try {
            Fence.receive(Fence.receive(List.of()));

            assertThat(Fence.current()).isEqualTo(outer);
        } finally {
            Fence.receive(List.of());
        }
    }
}
