/**
 * Prints text, tables and JSON to the terminal. Start with {@link io.claviger.cli.output.TablePrinter}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.output;

import org.jspecify.annotations.NullMarked;
