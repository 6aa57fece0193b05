package io.claviger.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.log.UserFacingIOException;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests the last line of a server that halts. */
class HaltMessageTest {
    @Test
    void aFailureWithItsOwnRemedyGetsNoOtherAdvice() {
        assertThat(ClavigerServer.haltMessage(new UserFacingIOException("node a also runs at b:1. Delete the other")))
                .isEqualTo("The server halts. Reason: node a also runs at b:1. Delete the other");
    }

    @Test
    void otherFailuresAdviseARestart() {
        assertThat(ClavigerServer.haltMessage(new IOException("I/O error"))).contains("I/O error", "Start it again");
        assertThat(ClavigerServer.haltMessage(new IllegalStateException())).contains("Start it again");
    }
}
