/**
 * The metrics of jobs, which the server, the command line and Micrometer share.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.metrics;

import org.jspecify.annotations.NullMarked;
