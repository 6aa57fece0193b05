/**
 * The HTTP port of a node of a cluster. A node that does not lead serves its own pages, and forwards all other calls to
 * the leader, with the client's address and certificate.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.http.node;

import org.jspecify.annotations.NullMarked;
