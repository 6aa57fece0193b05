/**
 * {@code claviger cron}: checks the marked lines of crontabs, and runs one by hand. Start with
 * {@link io.claviger.cli.cron.CronCommand}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.cron;

import org.jspecify.annotations.NullMarked;
