// The summary of a periodic job: its newest run and its last success, as `io.claviger.once.JobStatusEvaluator` reads them.
import { LockLostError } from './errors';
import type { Grant } from './grant';
import { quote, warn } from './messages';
import type { StartNote } from './notes';
import { type Occurrence, contradict, describe } from './occurrences';
import { checkRetentionMs, isFarAhead } from './retention';
import {
  FORMAT,
  type RunRecord,
  cut,
  encode,
  form,
  readFields,
  startKey,
  summaryKey,
  timeOf,
  withoutReason,
  writeWithOptionalReason,
} from './runs';
import { RecordStore } from './store';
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
  #before?: SummaryEntry[];

  constructor(
    transport: Transport,
    private readonly guard: Grant,
    private readonly own: Occurrence,
    private readonly note: StartNote,
  ) {
    this.#store = new RecordStore(transport, 'endings', undefined, SUMMARY_MS);
    this.#key = summaryKey(guard.name);
  }

  /** Warns if the last run had another schedule (O9), and adds the run. */
  async begin(run: RunRecord): Promise<void> {
    const { guard, own } = this;
    try {
      const record = await this.#store.get(this.#key);
      const fields = new URLSearchParams(record?.text);
      const names = fields.get('format') === FORMAT ? ['run', 'success'] : [];
      const before = names.flatMap(name => entryOf(fields.get(`${name}_key`), fields.get(name) ?? ''));
      const last = newest(before);
      if (last && contradict(own, last)) {
        warn(
          `the job ${quote(guard.name)} has ${quote(describe(own))} here, but its last run on ${quote(last.host)} had` +
            ` ${quote(describe(last))}. Give all hosts the same schedule and time zone, or the job may run twice`,
        );
      }
      if (run.watched) {
        this.#before = before;
      } else if (record) {
        for (const key of [startKey(guard.name), this.#key]) await this.#store.delete(key, { guard });
        await this.note.delete();
      }
      if (!(run.state === 'succeeded' && last?.hasSucceeded && last.due === own.due)) await this.update(run);
    } catch (failure) {
      this.#failed(failure, run);
    }
  }

  /** Adds a state of the run. Without one, it rolls back an attempt that has not started. */
  async update(run?: RunRecord): Promise<void> {
    if (!this.#before) return;
    const { guard, own } = this;
    const added = run ? entryOf(own.key, encode({ ...run, result: undefined })) : [];
    const last = newest([...added, ...this.#before.filter(each => !run || each.key !== own.key)]);
    const success = newest([...added, ...this.#before].filter(each => each.hasSucceeded));
    try {
      if (last) {
        const earlier = success && success !== last && { success_key: success.key, success: success.text };
        await writeWithOptionalReason(last.text, copy => {
          const fields = new URLSearchParams({ format: FORMAT, run_key: last.key, run: copy, ...earlier });
          return this.#store.put(this.#key, String(fields), { guard }, checkRetentionMs(last.due));
        });
      } else {
        await this.#store.delete(this.#key, { guard });
      }
    } catch (failure) {
      this.#failed(failure, run);
    }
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

/** Returns nothing for a damaged text. */
function entryOf(key: string | null, text: string): SummaryEntry[] {
  const fields = readFields(text);
  const { schedule = '', zone = '', host = '' } = fields;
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
