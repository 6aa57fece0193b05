// The summary of a periodic job: its newest run and its last success, as `io.claviger.once.JobStatusEvaluator` reads them.
import type { StoredRecord } from './api';
import { LockLostError } from './errors';
import type { Grant } from './grant';
import { quote, warn } from './messages';
import type { StartNote } from './notes';
import { type Occurrence, compete, describe, isCovered, startAsSeenBy } from './occurrences';
import { checkRetentionMs, isFarAhead } from './retention';
import {
  FORMAT,
  type RunRecord,
  cut,
  encode,
  form,
  gapKey,
  readFields,
  startKey,
  summaryKey,
  timeOf,
  withoutReason,
  writeWithOptionalReason,
} from './runs';
import { RecordStore, type RecordWrite } from './store';
import { SUMMARY_MS } from './times';
import type { Transport } from './transport';

/** A run in a summary. */
interface SummaryEntry extends Occurrence {
  readonly text: string;
  readonly host: string;
  readonly hasSucceeded: boolean;
  readonly sortTime: number;
}

/** Keeps the summary up to date during one call, under the job's lock. Only a lost lock stops the job (O12). */
export class JobSummary {
  readonly #store: RecordStore;
  readonly #key: string;
  #stored?: StoredRecord | null;
  #before?: SummaryEntry[];
  #runKey = '';

  constructor(
    transport: Transport,
    private readonly guard: Grant,
    private readonly note: StartNote,
  ) {
    this.#store = new RecordStore(transport, 'endings', undefined, SUMMARY_MS);
    this.#key = summaryKey(guard.name);
  }

  /** Reads the summary. Returns the run of a host with other settings that is also this one, a success first (O9). */
  async findShared(own: Occurrence): Promise<Occurrence | undefined> {
    try {
      this.#stored = (await this.#store.get(this.#key)) ?? null;
    } catch (failure) {
      this.#failed(failure, undefined);
    }
    const shared = entriesOf(this.#stored).filter(each => isCovered(own, each) && !isFarAhead(each.sortTime));
    const found = shared.find(each => each.hasSucceeded) ?? shared[0];
    return found && { ...found, retentionMs: own.retentionMs };
  }

  /** Warns if the last run had another schedule (O9), records a gap since the last success (O47), and adds the run. */
  async begin(run: RunRecord): Promise<void> {
    const [{ guard }, own, before] = [this, run.occurrence, entriesOf(this.#stored)];
    if (!own || this.#stored === undefined) return;
    this.#runKey = own.key;
    try {
      const last = newest(before);
      if (last && compete(own, last)) {
        warn(
          `the job ${quote(guard.name)} has ${quote(describe(own))} here, but its last run on ${quote(last.host)} had` +
            ` ${quote(describe(last))}. Give all hosts the same schedule, or the job may run twice`,
        );
      }
      if (run.watched) {
        this.#before = before;
        await this.#recordGap(newest(before.filter(each => each.hasSucceeded)), own);
      } else if (this.#stored) {
        for (const key of [startKey(guard.name), this.#key]) await this.#store.delete(key, { guard });
        await this.note.delete();
      }
      if (!(run.state === 'succeeded' && last?.hasSucceeded && last.due === own.due)) await this.update(run);
    } catch (failure) {
      this.#failed(failure, run);
    }
  }

  async #recordGap(success: SummaryEntry | undefined, own: Occurrence): Promise<void> {
    if (!success || own.start <= success.next || Date.now() < success.due || compete(own, success)) return;
    const until = startAsSeenBy(own, success);
    if (until <= success.next) return;
    const { guard } = this;
    const { key, schedule, zone, start, next, due } = success;
    const times = { scheduled_ms: start, next_ms: next, due_ms: due, until_ms: until };
    await this.#store.put(
      gapKey(guard.name, next),
      form({ format: FORMAT, key, schedule, zone, ...times }),
      { guard },
      own.retentionMs,
    );
  }

  /** Adds a state of the run. Without one, it rolls back an attempt that has not started. */
  async update(run?: RunRecord): Promise<void> {
    if (!this.#before) return;
    const { guard } = this;
    const [last, success] = this.#entriesAfter(run);
    try {
      if (last) {
        await writeWithOptionalReason(last.text, text => {
          const { key, value, ttlMs } = this.#recordOf({ ...last, text }, success);
          return this.#store.put(key, value, { guard }, ttlMs);
        });
      } else {
        await this.#store.delete(this.#key, { guard });
      }
    } catch (failure) {
      this.#failed(failure, run);
    }
  }

  /** Returns what `update` would write. */
  recordAfter(run: RunRecord): RecordWrite | undefined {
    const [last, success] = this.#before ? this.#entriesAfter(run) : [];
    return last && this.#recordOf(last, success);
  }

  /** Returns the newest run, and the last success if that is another one. */
  #entriesAfter(run: RunRecord | undefined): [SummaryEntry?, SummaryEntry?] {
    const [before = [], key] = [this.#before, this.#runKey];
    const added = run ? entryOf(key, encode({ ...run, result: undefined })) : [];
    const last = newest([...added, ...before.filter(each => !run || each.key !== key)]);
    const success = newest([...added, ...before].filter(each => each.hasSucceeded));
    return [last, success === last ? undefined : success];
  }

  #recordOf(last: SummaryEntry, success: SummaryEntry | undefined): RecordWrite {
    const earlier = success && { success_key: success.key, success: success.text };
    const fields = new URLSearchParams({ format: FORMAT, run_key: last.key, run: last.text, ...earlier });
    return { key: this.#key, value: String(fields), ttlMs: checkRetentionMs(last.due) };
  }

  #failed(failure: unknown, run: RunRecord | undefined): void {
    // The server knows of a loss before the grant does. The task must not start then.
    if (failure instanceof LockLostError && run?.state === 'running') throw failure;
    const job = quote(this.guard.name);
    warn(
      `the summary of the job ${job} was not written, so its check relies on the records of its runs: ${String(failure)}`,
    );
  }
}

/** Removes the reason of a periodic run that a caller repeats by its key (O36). Only a lost lock stops the job. */
export async function removeReason(transport: Transport, guard: Grant, key: string): Promise<void> {
  const store = new RecordStore(transport, 'endings', undefined, SUMMARY_MS);
  try {
    const fields = new URLSearchParams((await store.get(summaryKey(guard.name)))?.text);
    const [last] = entryOf(fields.get('run_key'), fields.get('run') ?? '');
    if (fields.get('format') !== FORMAT || last?.key !== key) return;
    fields.set('run', withoutReason(last.text));
    await store.put(summaryKey(guard.name), String(fields), { guard }, checkRetentionMs(last.due));
  } catch (failure) {
    if (failure instanceof LockLostError) throw failure;
  }
}

function entriesOf(summary: StoredRecord | null | undefined): SummaryEntry[] {
  const fields = new URLSearchParams(summary?.text);
  const names = fields.get('format') === FORMAT ? ['run', 'success'] : [];
  return names.flatMap(name => entryOf(fields.get(`${name}_key`), fields.get(name) ?? ''));
}

/** Returns nothing for a damaged text. */
function entryOf(key: string | null, text: string): SummaryEntry[] {
  const fields = readFields(text);
  const { schedule = '', zone = '', host = '', offset_s: offset } = fields;
  const [start, next, due] = [timeOf(fields.scheduled_ms), timeOf(fields.next_ms), timeOf(fields.due_ms)];
  // A late rerun does not become the newest run.
  const sortTime = Math.min(Math.max(timeOf(fields.started_ms), start), next - 1);
  if (key === null || !Number.isFinite(sortTime + due)) return [];
  return [
    {
      key: cut(key),
      text: form(fields),
      host,
      schedule,
      zone,
      start,
      next,
      due,
      offset,
      sortTime,
      hasSucceeded: fields.state === 'succeeded',
    },
  ];
}

/** A run from the future would hide all others, so it counts as the oldest. */
function newest(entries: SummaryEntry[]): SummaryEntry | undefined {
  const sorted = entries.toSorted((a, b) => b.sortTime - a.sortTime || Number(b.key > a.key) - Number(b.key < a.key));
  return sorted.find(each => !isFarAhead(each.sortTime)) ?? sorted[0];
}
