/**
 * Protects connections with TLS and passwords. Each server has one
 * {@link io.claviger.server.security.ConnectionSecurityGuard}, which all fronts share.
 *
 * <p>{@link io.claviger.server.security.Security} and {@link io.claviger.server.security.TrustedProxies} are for users.
 * All other classes are internal, and may change in
 * any release.
 */
@NullMarked
package io.claviger.server.security;

import org.jspecify.annotations.NullMarked;
