// The result of a job's task, as its record keeps it.
import { types } from 'node:util';
import * as check from './check';
import { quote, warnOnce } from './messages';

const MAX_RESULT_BYTES = 64 * 1024;

/** Never throws: the work is done, even if its result cannot be kept. */
export function resultOf(job: string, value: unknown): Buffer | undefined {
  if (value === undefined || value === null) return undefined;
  try {
    const isData = typeof value === 'string' || types.isUint8Array(value);
    return check.data('it', isData ? value : JSON.stringify(value, plain), MAX_RESULT_BYTES);
  } catch (failure) {
    const reason = types.isNativeError(failure) ? failure.message.split('\n', 1)[0] : 'its toJSON has failed';
    warnOfDroppedResult(job, reason);
    return undefined;
  }
}

export function warnOfDroppedResult(job: string, reason = ''): void {
  warnOnce(`the job ${quote(job)} has succeeded, but its result is not kept: ${reason}`);
}

/** JSON would turn a Map into {}, and would store the private fields of a driver's result. */
function plain(_: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  const prototype: unknown =
    typeof value === 'object' && value && !Array.isArray(value) && Object.getPrototypeOf(value);
  // Under Jest, plain objects have another `Object.prototype`.
  if (typeof value === 'function' || (prototype && Object.getPrototypeOf(prototype) !== null))
    throw new TypeError('it has a function or an instance of a class. Return a string, bytes, plain data or nothing');
  return value;
}
