/**
 * Reads the files for encrypted connections: certificates and private keys in PEM.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.tls;

import org.jspecify.annotations.NullMarked;
