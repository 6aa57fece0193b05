package io.claviger.server.gate;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.gate.PermissionTable.Protocol;
import io.claviger.server.gate.PermissionTable.Row;
import org.junit.jupiter.api.Test;

class PermissionRowsTest {
    @Test
    void S14_everyTypeOfRequestHasARow() {
        for (Protocol protocol : PermissionTable.PROTOCOLS) {
            assertThat(protocol.rows().stream().map(Row::type).distinct())
                    .as(protocol.getClass().getSimpleName())
                    .isNotEmpty()
                    .containsExactlyInAnyOrderElementsOf(protocol.requestTypes());
        }
    }
}
