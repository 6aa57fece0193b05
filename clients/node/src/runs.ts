// The record of a job's run. Java, Python and `claviger run --once` read and write the same keys and fields.
import type { StoredRecord } from './api';
import * as check from './check';
import { MAX_DURATION_MS } from './clock';
import { RejectedError } from './errors';
import { quote } from './messages';
import type { Occurrence } from './occurrences';
import { serialOf } from './response';
import { segment } from './store';

const PREFIX = '.claviger/once/';
export const FORMAT = '1';
/** Ends the record of a running attempt, to reserve the room for its success without a result (O28). */
export const PADDING = `&padding=${'_'.repeat(70)}`;
/** The stored attempts of a run that `claviger once stop` has ended (O54). */
export const USED_UP = 2 ** 31 - 1;
const STATES = ['running', 'succeeded', 'failed', 'abandoned'];
/** Any client can write these records, so each field has a limit where it is read. */
export const MAX_TEXT_LENGTH = 255;
const MAX_LONG_TEXT_LENGTH = 1024;
const MAX_FIELDS = 32;
const MAX_TIME = 2 ** 48;

/** The last attempt under a key. */
export interface RunRecord {
  readonly state: string;
  readonly attempts: number;
  readonly host: string;
  readonly token: bigint;
  readonly startedMs: number;
  readonly durationMs?: number;
  readonly result?: Buffer;
  /** Like the fields below, it only serves the check, so `decode` does not read it. */
  readonly maxAttempts?: number;
  readonly deadlineMs?: number;
  readonly watched?: boolean;
  readonly keepMs?: number;
  readonly occurrence?: Occurrence;
  readonly reason?: string;
}

export function recordKey(name: string, key: string): string {
  if (!check.text('key', key, check.MAX_KEY_LENGTH).trim()) {
    throw new RangeError(
      `the key of the job ${quote(name)} must not be blank. Pass a text that identifies the run, such as v42`,
    );
  }
  check.text('name and key together', name + segment(key), check.MAX_KEY_LENGTH - PREFIX.length - 1);
  return `${PREFIX}${name}/${segment(key)}`;
}

/** No run has a blank key. */
export function summaryKey(name: string): string {
  return `${PREFIX}${name}/ `;
}

export function startKey(name: string): string {
  return `${PREFIX}${name}/  `;
}

export function pauseKey(name: string): string {
  return `${PREFIX}${name}/.item/check/     `;
}

/** Returns the key of the record of the runs that were missed from a time on (O47). */
export function gapKey(name: string, from: number): string {
  return `${PREFIX}${name}/      ${from}`;
}

export function cut(text: string, limit = MAX_LONG_TEXT_LENGTH): string {
  return text.length > limit ? text.slice(0, limit).replace(/[\ud800-\udbff]$/, '') : text;
}

/** Reads fields that only serve the check. */
export function readFields(text = ''): Record<string, string | undefined> {
  const fields = [...new URLSearchParams(text)].filter(([name]) => /^[a-z_]{1,32}$/.test(name) && name !== 'result');
  return Object.fromEntries(
    fields
      .slice(0, MAX_FIELDS)
      .map(([name, value]) => [name, ['schedule', 'key'].includes(name) ? cut(value) : cut(value, MAX_TEXT_LENGTH)]),
  );
}

/** Returns NaN for a time that no calendar has. */
export function timeOf(text = ''): number {
  return /^-?\d+$/.test(text) && Math.abs(Number(text)) <= MAX_TIME ? Number(text) : NaN;
}

export function isPeriodic(record: StoredRecord | undefined): boolean {
  return new URLSearchParams(record?.text).has('schedule');
}

export function withoutReason(run: string): string {
  return run.replace(/&reason=[^&]*/g, '');
}

/** Writes an encoded run. Returns false if the store has only accepted it without its reason (O36). */
export async function writeWithOptionalReason(run: string, write: (run: string) => Promise<unknown>): Promise<boolean> {
  try {
    await write(run);
    return true;
  } catch (failure) {
    if (!(failure instanceof RejectedError) || withoutReason(run) === run) throw failure;
  }
  await write(withoutReason(run));
  return false;
}

/** Returns how long the record of an attempt is kept after its end, if its caller has limited that (O29). */
export function keepMsOf(record: StoredRecord | undefined): number | undefined {
  const keepMs = timeOf(readFields(record?.text).keep_ms);
  return keepMs > 0 ? Math.min(keepMs, MAX_DURATION_MS) : undefined;
}

/** Returns undefined if the record is damaged or comes from a newer version. */
export function decode(record: StoredRecord): RunRecord | undefined {
  const fields = new URLSearchParams(record.text);
  const [state = '', host, result] = [fields.get('state')?.toLowerCase(), fields.get('host'), fields.get('result')];
  const [attempts, token, started, duration] = ['attempts', 'token', 'started_ms', 'duration_ms'].map(name =>
    serialOf(fields.get(name)),
  );
  if (fields.get('format') !== FORMAT || !STATES.includes(state) || !/^[\w-]*={0,2}$/.test(result ?? ''))
    return undefined;
  if (!attempts || host === null || token === undefined || started === undefined) return undefined;
  return {
    state,
    attempts: Number(attempts),
    host: cut(host, MAX_TEXT_LENGTH),
    token,
    startedMs: Number(started),
    durationMs: duration === undefined ? undefined : Number(duration),
    result: result === null ? undefined : Buffer.from(result, 'base64url'),
  };
}

export function encode({ occurrence, ...run }: RunRecord): string {
  return form({
    format: FORMAT,
    state: run.state,
    attempts: run.attempts,
    host: run.host,
    token: run.token,
    started_ms: run.startedMs,
    duration_ms: run.durationMs,
    // Node's base64url lacks the padding, which Python requires.
    result: run.result?.toString('base64').replaceAll('+', '-').replaceAll('/', '_'),
    max_attempts: run.maxAttempts,
    deadline_ms: run.deadlineMs,
    watched: run.watched ? undefined : 'false',
    keep_ms: run.keepMs,
    ...(occurrence && fieldsOfOccurrence(occurrence)),
    reason: run.reason,
  });
}

export function fieldsOfOccurrence(own: Occurrence): Record<string, string | number | undefined> {
  const { schedule, zone, start, next, due, offset } = own;
  return { schedule, zone, scheduled_ms: start, next_ms: next, due_ms: due, offset_s: offset };
}

export function form(fields: Record<string, string | number | bigint | undefined>): string {
  const encoded = new URLSearchParams();
  for (const [name, value] of Object.entries(fields)) if (value !== undefined) encoded.append(name, String(value));
  return String(encoded);
}
