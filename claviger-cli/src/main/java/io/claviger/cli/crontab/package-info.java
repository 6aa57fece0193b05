/**
 * Reads crontabs, and finds the lines that have the mark {@code once(NAME)}. Start with
 * {@link io.claviger.cli.crontab.Crontabs}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.crontab;

import org.jspecify.annotations.NullMarked;
