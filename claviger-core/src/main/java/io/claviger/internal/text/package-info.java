/**
 * Reads and writes the texts that Claviger's modules share: values that users type, labels, and derived names. It needs
 * nothing of the API.
 *
 * <p>The parsers read the values that users type: one parser for each kind of value, shared by options, variables,
 * files, URLs and Spring's properties. A parser returns a value, or throws an
 * {@link java.lang.IllegalArgumentException} whose message is one line with the cause and the remedy.
 *
 * <p>Every start of the command line loads the parsers, so they use no regular expressions.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.internal.text;

import org.jspecify.annotations.NullMarked;
