/** Tests of permissions and limits, over all protocols. */
@NullMarked
package io.claviger.server.gate;

import org.jspecify.annotations.NullMarked;
