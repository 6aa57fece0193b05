/**
 * Reads the files for encrypted connections: certificates and private keys in PEM, and passwords.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.tls;

import org.jspecify.annotations.NullMarked;
