// The times in the stored records of jobs. `io.claviger.once` defines them for all languages.
import { DAY_MS, HOUR_MS, MAX_DURATION_MS } from './clock';

/** How late a scheduled run may start without a tolerance (O11). */
export const MAX_DELAY_MS = 300_000;
/** How long the run of a period is kept (O5). */
export const RUN_RETENTION_MS = 35 * DAY_MS;

/** Returns how long a summary or a start is kept (O13). */
export function checkRetentionMs(due: number): number {
  return Math.min(MAX_DURATION_MS, 400 * DAY_MS + Math.max(0, due - Date.now()));
}

/** Returns whether a time comes from a wrong clock. Its record would hide all others. */
export function isFarAhead(time: number): boolean {
  return time >= Date.now() + HOUR_MS;
}
