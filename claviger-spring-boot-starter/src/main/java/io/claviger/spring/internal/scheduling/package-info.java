/**
 * Lets a scheduled run-once job stand by, without a thread of the scheduler. Start with
 * {@link io.claviger.spring.internal.scheduling.StandByJob}. Internal; may change in any release.
 */
@NullMarked
package io.claviger.spring.internal.scheduling;

import org.jspecify.annotations.NullMarked;
