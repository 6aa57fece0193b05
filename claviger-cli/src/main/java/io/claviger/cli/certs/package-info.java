/**
 * Makes the certificates, the password and the configuration of servers and their clients.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.certs;

import org.jspecify.annotations.NullMarked;
