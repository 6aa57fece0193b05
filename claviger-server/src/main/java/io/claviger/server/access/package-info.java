/**
 * Identities and their permissions: the access file, and the checks that all fronts share.
 *
 * <p>All classes are internal, and may change in any release.
 */
@NullMarked
package io.claviger.server.access;

import org.jspecify.annotations.NullMarked;
