/**
 * The client's side of watches. {@link io.claviger.watch.WatchEventDispatcher} passes the events of a backend's feed to a listener.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.watch;

import org.jspecify.annotations.NullMarked;
