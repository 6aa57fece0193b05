/**
 * Finds, starts, signals and stops commands that run under a lock, with all their descendants. All tools that run
 * commands share this package. It uses only the JDK, so that the tools start quickly.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.process;

import org.jspecify.annotations.NullMarked;
