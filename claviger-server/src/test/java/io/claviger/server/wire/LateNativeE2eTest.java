package io.claviger.server.wire;

import io.claviger.fixtures.server.LateReplies;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/** Repeats the tests of the native protocol with an engine that answers late. */
@ExtendWith(LateReplies.class)
@Tag("full") // repeats the tests of the native front
class LateNativeE2eTest extends NativeConnectionE2eTest {}
