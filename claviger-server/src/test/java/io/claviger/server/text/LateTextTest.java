package io.claviger.server.text;

import io.claviger.fixtures.server.LateReplies;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/** Repeats the tests of the text protocol with an engine that answers late. */
@ExtendWith(LateReplies.class)
@Tag("full") // repeats the tests of the text front
class LateTextTest {
    @Nested
    class Protocol extends TextProtocolTest {}

    @Nested
    class Additions extends TextAdditionsTest {}

    @Nested
    class Sessions extends SessionModeHandlerTest {}

    @Nested
    class Passwords extends PasswordFrontTest {}
}
