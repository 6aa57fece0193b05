/**
 * Finds faults in the configuration of this host, and explains how to repair them.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.doctor;

import org.jspecify.annotations.NullMarked;
