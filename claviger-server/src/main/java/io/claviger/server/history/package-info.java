/**
 * The past events of a server: the ends of grants, losses, refused clients. {@link io.claviger.server.history.LockEventHistory}
 * observes the engine, and is not a part of its state.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.history;

import org.jspecify.annotations.NullMarked;
