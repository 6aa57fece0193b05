// The note of a job's start (O19). The role `lock` allows only writes that the record's own lock guards. Taking the job's
// lock for them could make another host skip its run, so a job's notes have a lock of their own.
import { type Cancellation, ignore } from './cancellation';
import type { ClientContext } from './context';
import { RejectedError } from './errors';
import { Grant } from './grant';
import { startKey, summaryKey } from './runs';
import { RecordStore } from './store';
import { DEFAULT_TTL_MS, NOTES_WAIT_MS, STEP_MS } from './times';

export function lacksRole(failure: unknown): boolean {
  return failure instanceof RejectedError && failure.code === 'not_allowed';
}

/** Returns whether a key may be that of a period or a scheduled time of this job. These begin with a year, and no long number. */
export async function isOfPeriodicJob(store: RecordStore, job: string, key: string): Promise<boolean> {
  const records = /^\d{4}-(?!\d{3})/.test(key) ? [summaryKey(job), startKey(job), startKey(lockOf(job))] : [];
  return (await Promise.all(records.map(each => store.get(each)))).some(Boolean);
}

function lockOf(job: string): string {
  return `${job}/.item/check`;
}

/** Its calls are bounded, and never reject (O12). */
export class StartNote {
  readonly #lock: string;
  readonly #key: string;
  readonly #store: RecordStore;

  constructor(
    private readonly context: ClientContext,
    job: string,
    private readonly cancel: Cancellation | undefined,
  ) {
    this.#lock = lockOf(job);
    this.#key = startKey(this.#lock);
    this.#store = new RecordStore(context.transport, 'endings', cancel, STEP_MS);
  }

  async writeIfAbsent(value: string, ttlMs: number): Promise<void> {
    await this.#locked(guard => this.#store.put(this.#key, value, { version: 0n, guard }, ttlMs)).catch(ignore);
  }

  async delete(): Promise<void> {
    try {
      if (await this.#store.get(this.#key)) await this.#store.delete(this.#key, {});
    } catch (failure) {
      if (lacksRole(failure)) await this.#locked(guard => this.#store.delete(this.#key, { guard })).catch(ignore);
    }
  }

  async #locked(write: (guard: Grant) => Promise<unknown>): Promise<void> {
    const spec = { name: this.#lock, ttlMs: DEFAULT_TTL_MS, timeoutMs: NOTES_WAIT_MS, cancel: this.cancel };
    const grant = await Grant.acquire(this.context, spec);
    await write(grant).finally(() => grant.release());
  }
}
