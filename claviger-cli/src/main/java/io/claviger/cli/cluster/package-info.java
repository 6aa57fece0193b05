/**
 * {@code claviger cluster}, which lists and changes the members of a cluster. Start with
 * {@link io.claviger.cli.cluster.ClusterCommand}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.cluster;

import org.jspecify.annotations.NullMarked;
