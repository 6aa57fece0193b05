// The periods and scheduled times of jobs, as `io.claviger.once.Occurrence` defines them (O5, O7).
import { types } from 'node:util';
import * as check from './check';
import { DAY_MS, HOUR_MS, MAX_DURATION_MS } from './clock';
import { MAX_DELAY_MS, RUN_RETENTION_MS } from './retention';
import { Zone } from './zones';

export const PERIODS = ['hour', 'day', 'week', 'month'];

/** One period or scheduled time. Times are milliseconds since 1970. An unknown schedule or zone is empty. */
export interface Occurrence {
  readonly key: string;
  readonly schedule: string;
  readonly zone: string;
  readonly start: number;
  readonly next: number;
  readonly due: number;
  readonly retentionMs?: number;
  /** The offset of the zone, as a host with a cron schedule has recorded it. */
  readonly offset?: string;
}

export function at(scheduled: Date, following: Date): Occurrence {
  const [start, next] = [wholeSecond('scheduled', scheduled), wholeSecond('next', following)];
  const gap = next - start;
  if (gap <= 0)
    throw new RangeError(`next must be at least a second after ${iso(start, 19)}Z, but it is ${iso(next, 19)}Z`);
  // One gap shows little about nights and weekends, so far more than 30 gaps are kept.
  const retentionMs = Math.min(MAX_DURATION_MS, Math.max(DAY_MS, 45 * gap, Math.min(1440 * gap, RUN_RETENTION_MS)));
  const key = `${iso(start, start % 60_000 ? 19 : 16)}Z`;
  return { key, schedule: '', zone: '', start, next, due: next + Math.min(MAX_DELAY_MS, gap / 2), retentionMs };
}

export function ofHour(now: number): Occurrence {
  const start = now - (now % HOUR_MS);
  const next = start + HOUR_MS;
  return {
    key: `${iso(now, 13)}Z`,
    schedule: 'hour',
    zone: '',
    start,
    next,
    due: next + HOUR_MS,
    retentionMs: RUN_RETENTION_MS,
  };
}

/** Returns the day, week or month that contains a time. */
export function ofPeriod(period: string, now: number, zone: Zone): Occurrence {
  const local = new Date(now + zone.offset(now));
  const [year, month, day] = [local.getUTCFullYear(), local.getUTCMonth(), local.getUTCDate()];
  const monday = day - ((local.getUTCDay() + 6) % 7);
  const first = (later: number): number =>
    period === 'month'
      ? Date.UTC(year, month + later)
      : Date.UTC(year, month, period === 'day' ? day + later : monday + 7 * later);
  return {
    key: period === 'week' ? weekOf(first(0)) : iso(first(0), period === 'day' ? 10 : 7),
    schedule: period,
    zone: zone.name,
    start: zone.startOf(first(0)),
    next: zone.startOf(first(1)),
    due: zone.startOf(first(2)),
    retentionMs: period === 'month' ? 62 * DAY_MS : RUN_RETENTION_MS,
  };
}

/** Makes the job overdue this long after its next scheduled time, or after the end of its next period. */
export function withTolerance(occurrence: Occurrence, toleranceMs: number | undefined): Occurrence {
  const { schedule, next, due } = occurrence;
  return toleranceMs ? { ...occurrence, due: (PERIODS.includes(schedule) ? due : next) + toleranceMs } : occurrence;
}

/** Returns the time until the next scheduled time, or one gap if that has passed already (O8). */
export function untilNextMs({ start, next }: Occurrence, now: number): number {
  return next - (now < next ? now : start);
}

/** Returns whether two hosts disagree in more than their zones, or a period beside a cron schedule (O9). */
export function compete(one: Occurrence, other: Occurrence): boolean {
  if (!one.schedule || !other.schedule) {
    const overlap = one.start !== other.start && one.start < other.next && other.start < one.next;
    return overlap || PERIODS.includes(one.schedule) !== PERIODS.includes(other.schedule);
  }
  return one.schedule !== other.schedule && PERIODS.includes(one.schedule) === PERIODS.includes(other.schedule);
}

/** Returns when a run has begun by the settings of another host, whose earlier times belong to other runs (O47). */
export function startAsSeenBy(own: Occurrence, other: Occurrence): number {
  const [ownZone, itsZone] = own.schedule === other.schedule ? [Zone.find(own.zone), Zone.find(other.zone)] : [];
  // The same period has begun earlier further east.
  return own.start - (ownZone && itsZone ? Math.max(0, itsZone.offset(own.start) - ownZone.offset(own.start)) : 0);
}

/** Returns whether the run of a host with a cron schedule is also the run of a period (O9). */
export function isCovered(own: Occurrence, other: Occurrence): boolean {
  const hasCronSchedule = other.schedule !== '' && !PERIODS.includes(other.schedule);
  // A schedule that has missed its next time was replaced.
  const isCurrent = own.start <= other.start && other.start < own.next && Date.now() < other.due;
  return PERIODS.includes(own.schedule) && hasCronSchedule && isCurrent;
}

export function describe({ schedule, zone, key }: Occurrence): string {
  return (schedule || `the scheduled time ${key}`) + (zone && ` in ${zone}`);
}

/** A week belongs to the year of its Thursday. */
function weekOf(monday: number): string {
  const thursday = monday + 3 * DAY_MS;
  const year = new Date(thursday).getUTCFullYear();
  return `${year}-W${String(1 + Math.floor((thursday - Date.UTC(year, 0)) / (7 * DAY_MS))).padStart(2, '0')}`;
}

function iso(time: number, length: number): string {
  return new Date(time).toISOString().slice(0, length);
}

function wholeSecond(what: string, time: unknown): number {
  if (!types.isDate(time)) throw check.wrongType(what, 'a Date', time);
  if (!(time.getTime() >= 0 && time.getUTCFullYear() <= 9998))
    throw new RangeError(`${what} must be a valid Date in the years 1970 to 9998`);
  return time.getTime() - time.getUTCMilliseconds();
}
