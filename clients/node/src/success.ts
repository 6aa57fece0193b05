// Retries the write of a success, without which the job would run again (O28).
import { sleep } from './cancellation';
import { steady } from './clock';
import { ClavigerError, LockLostError, UnavailableError } from './errors';
import type { ServerHealth } from './health';
import { quote, warn } from './messages';
import { warnOfDroppedResult } from './results';
import type { RunRecord } from './runs';
import { OUTAGE_MS, RECORDING_MS, RESPONSE_MS, STEP_MS } from './times';

const STORE_FULL = ['memory_full', 'limit_reached'];

export interface SuccessTarget {
  readonly name: string;
  readonly key: string;
  readonly health: ServerHealth;
  /** Makes one try. The guard decides: a lease outlasts a restart of the server, even if its holder cannot know. */
  put(run: RunRecord, limitMs: number): Promise<unknown>;
  /** Returns whether the caller still waits beyond `RECORDING_MS` after a transient failure. */
  outlasts(failure: Error, elapsedMs: number): boolean;
}

/** Returns the stored run, which lacks a result that had no room. */
export async function writeSuccess(run: RunRecord, target: SuccessTarget): Promise<RunRecord> {
  const [ended, { result }] = [steady(), run];
  let [isLate, hasWarned, maybeApplied] = [false, false, false];
  for (;;) {
    try {
      // A long try would delay a shutdown that begins during it.
      await target.put(run, isLate ? RESPONSE_MS : Infinity);
      if (result && !run.result) warnOfDroppedResult(target.name, 'it is too large for the room left on the server');
      return run;
    } catch (failure) {
      // The last try does not know the earlier ones (K4).
      maybeApplied ||= failure instanceof ClavigerError && failure.maybeApplied;
      if (failure instanceof ClavigerError) Object.assign(failure, { maybeApplied });
      if (failure instanceof LockLostError) throw failure;
      const code = failure instanceof ClavigerError ? failure.code : '';
      isLate = steady() - ended >= RECORDING_MS;
      if (isLate && run.result && STORE_FULL.includes(code)) {
        run = { ...run, result: undefined };
        continue;
      }
      if (isLate) {
        const leftMs = ended + OUTAGE_MS - steady();
        const isOutage = failure instanceof UnavailableError && !target.health.isPermanent;
        const isTransient = isOutage || code === 'disk_full' || STORE_FULL.includes(code);
        if (leftMs <= 0 || !isTransient || !target.outlasts(failure as Error, steady() - ended)) throw failure;
        if (!hasWarned) {
          warn(
            `${(failure as Error).message}. The job ${quote(target.name)} with the key ${quote(target.key)} has` +
              ` succeeded, and tries to record that for ${Math.round(leftMs / 1000)} s more`,
          );
        }
        hasWarned = true;
      }
      await sleep(STEP_MS);
    }
  }
}
