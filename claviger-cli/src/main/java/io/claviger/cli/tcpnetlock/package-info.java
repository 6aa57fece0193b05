/**
 * Replacements for the programs of tcpnetlock 0.1.8, under the same names. Options, environment, texts and exit statuses
 * are those of the originals, except for their known bugs.
 *
 * <p>The entry points are {@link TcpnetlockServer}, {@link TcpnetlockDo} and {@link TcpnetlockClient}. The last two load no third-party
 * library, so that they start quickly.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.tcpnetlock;

import org.jspecify.annotations.NullMarked;
