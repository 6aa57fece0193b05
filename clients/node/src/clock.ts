// The clocks and timers as they are when the package loads, so that the fake timers of a test do not affect a lease.
import { performance } from 'node:perf_hooks';
import timers from 'node:timers';

export const { setTimeout, clearTimeout, setImmediate, clearImmediate } = timers;
export const steady = performance.now.bind(performance);
/** Turns a time of `steady` into one that all threads share. */
export const STEADY_ORIGIN = Number(process.hrtime.bigint()) / 1e6 - steady();
export const wall = Date.now.bind(Date);

/** Node fires a longer timer at once. */
export const MAX_TIMER_MS = 2 ** 31 - 1;
export const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
export const MAX_DURATION_MS = 36_500 * DAY_MS;

export interface Instant {
  readonly steady: number;
  readonly wall: number;
}

export function now(): Instant {
  return { steady: steady(), wall: wall() };
}

/** Returns the larger result of the two clocks, because the monotonic one stops with a suspended machine (S7). */
export function elapsed(since: Instant): number {
  return Math.max(steady() - since.steady, wall() - since.wall);
}
