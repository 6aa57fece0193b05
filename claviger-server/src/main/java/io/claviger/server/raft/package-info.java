/**
 * The Raft algorithm, by which several nodes agree on one log. It has no thread, no clock and no I/O, so a test can run a
 * whole cluster from one seed.
 *
 * <p>Start with {@link io.claviger.server.raft.Raft}. The terms are those of "In Search of an Understandable Consensus
 * Algorithm" by Ongaro and Ousterhout.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.raft;

import org.jspecify.annotations.NullMarked;
