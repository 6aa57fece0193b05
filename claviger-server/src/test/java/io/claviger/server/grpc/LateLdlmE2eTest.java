package io.claviger.server.grpc;

import io.claviger.fixtures.server.LateReplies;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/** Repeats the tests of LDLM's protocol with an engine that answers late. */
@ExtendWith(LateReplies.class)
@Tag("full") // repeats the tests of LDLM
class LateLdlmE2eTest {
    @Nested
    class Wire extends LdlmWireE2eTest {}

    @Nested
    class Sessions extends LdlmSessionsE2eTest {}
}
