// Checks the arguments of the API before anything is sent. Callers in JavaScript have no compiler for that.
import { types } from 'node:util';
import { quote } from './messages';

export const MAX_NAME_LENGTH = 65_536;
export const MAX_KEY_LENGTH = 1024;
export const MAX_LABEL_LENGTH = 256;
const MAX_COUNT = 2 ** 31 - 2;

export function wrongType(what: string, expected: string, value: unknown): TypeError {
  const kind = value === null ? 'null' : types.isPromise(value) ? 'a promise' : typeof value;
  return new TypeError(`${what} must be ${expected}, not ${kind}`);
}

/** Refuses unknown options, because a mistyped condition or limit would be ignored. */
export function options(given: unknown, known: readonly string[]): void {
  if (typeof given !== 'object' || given === null || types.isPromise(given))
    throw wrongType('options', 'an object', given);
  if ('aborted' in given) throw new TypeError('options must not be a signal. Pass { signal }');
  for (const name of Object.keys(given)) {
    if (!known.includes(name))
      throw new TypeError(`${quote(name)} is not an option here. There are: ${known.join(', ')}`);
  }
  const { signal } = given as { signal?: Partial<AbortSignal> | null };
  if (signal !== undefined && typeof signal?.aborted !== 'boolean') throw wrongType('signal', 'an AbortSignal', signal);
}

export function text(what: string, value: unknown, maxLength: number, mayBeEmpty = false): string {
  if (typeof value !== 'string') throw wrongType(what, 'a string', value);
  if (!value && !mayBeEmpty) throw new RangeError(`${what} must not be empty`);
  if (value.length > maxLength)
    throw new RangeError(`${what} must have at most ${maxLength} characters, but it has ${value.length}`);
  if (!value.isWellFormed())
    throw new RangeError(`${what} must be well-formed Unicode, but it has half of a surrogate pair`);
  return value;
}

export function millis(what: string, value: unknown, min = 0, max = Infinity): number {
  if (typeof value !== 'number') throw wrongType(what, 'a number of milliseconds', value);
  if (value >= min && value <= max) return Math.ceil(value);
  const limits = max === Infinity ? `at least ${min}` : `from ${min} to ${max}`;
  throw new RangeError(`${what} must be ${limits} milliseconds, but it is ${value}`);
}

export function count(what: string, value: unknown, max = MAX_COUNT): number {
  if (typeof value !== 'number') throw wrongType(what, 'a number', value);
  if (Number.isInteger(value) && value >= 1 && value <= max) return value;
  throw new RangeError(`${what} must be an integer from 1 to ${max}, but it is ${value}`);
}

/** Returns a token or a version. A number may have been rounded, so it is refused. */
export function serial(what: string, value: unknown): bigint {
  if (typeof value !== 'bigint' && typeof value !== 'string') throw wrongType(what, 'a bigint', value);
  if (/^[1-9]\d{0,18}$/.test(String(value))) return BigInt(value);
  throw new RangeError(`${what} must be a positive integer, but it is ${quote(String(value))}`);
}

export function flag(what: string, value: unknown): boolean {
  if (typeof value !== 'boolean') throw wrongType(what, 'true or false', value);
  return value;
}

/** Returns a copy, so that each retry of a call sends the same bytes. */
export function data(what: string, value: unknown, maxLength: number): Buffer {
  if (typeof value !== 'string' && !types.isUint8Array(value)) throw wrongType(what, 'a string or a Uint8Array', value);
  const length = Buffer.byteLength(value);
  if (length > maxLength) throw new RangeError(`${what} must have at most ${maxLength} bytes, but it has ${length}`);
  return typeof value === 'string' ? Buffer.from(text(what, value, maxLength, true)) : Buffer.from(value);
}

export function work(value: unknown): void {
  if (typeof value !== 'function') throw wrongType('the work', 'a function', value);
  if (types.isGeneratorFunction(value))
    throw new TypeError('the work is a generator, so it would run after the release');
}
