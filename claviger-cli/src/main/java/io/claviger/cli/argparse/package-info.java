/**
 * Reads command lines by the rules of Python's argparse, for the programs that replace those of tcpnetlock and lynk.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.argparse;

import org.jspecify.annotations.NullMarked;
