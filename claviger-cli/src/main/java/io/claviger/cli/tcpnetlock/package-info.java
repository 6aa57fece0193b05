/**
 * Replacements for the command line tools of tcpnetlock 0.1.8, under the same names. Options, environment, texts and
 * exit statuses are those of the originals, except for their known bugs. The package uses only the JDK, so that the
 * tools start quickly.
 *
 * <p>The entry points are {@link TnlDo}, {@link TnlClient} and {@link ServerOptions}. The other classes support them.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.tcpnetlock;

import org.jspecify.annotations.NullMarked;
