import { hostname } from 'node:os';
import type { Attempt, Outcome, StoredRecord } from './api';
import { ignore, sleep } from './cancellation';
import * as check from './check';
import { steady } from './clock';
import type { ClientContext } from './context';
import { AttemptsExhaustedError, LockBusyError, LockLostError, RejectedError } from './errors';
import type { Grant } from './grant';
import { LeaseHandle, failureOf, take } from './lease';
import type { LockSpec } from './lock-spec';
import { quote, warnOnce } from './messages';
import type { Occurrence } from './occurrences';
import { resultOf } from './results';
import { type RunRecord, decode, encode, recordKey } from './runs';
import { RecordStore } from './store';
import { JobSummary } from './summary';
import { RECORDING_MS, STEP_MS } from './times';

export type Task = (attempt: Attempt) => unknown;

export interface JobPlan {
  readonly key: string;
  readonly maxAttempts: number;
  readonly watched: boolean;
  readonly occurrence: Occurrence | undefined;
}

/** Runs and records one caller's attempt of a job (O1 to O4). No signal ends a write, so none can hide a success. */
export class AttemptRunner {
  readonly #store: RecordStore;
  readonly #recordKey: string;
  /** Whether the task was called. Until then, `run` may be retried. */
  hasBegun = false;
  /** By its token, the record that each unstarted attempt replaces. An outage can keep it from being rolled back. */
  readonly #replaced = new Map<bigint | undefined, [RunRecord?, StoredRecord?]>();

  constructor(
    private readonly context: ClientContext,
    private readonly spec: LockSpec,
    private readonly plan: JobPlan,
  ) {
    this.#store = new RecordStore(context.transport, 'endings');
    this.#recordKey = recordKey(spec.name, plan.key);
  }

  /** @param limitMs the time until the next scheduled run. */
  async run(task: Task, limitMs: number): Promise<Outcome> {
    let grant;
    try {
      grant = await take(this.context, { ...this.spec, timeoutMs: Math.min(this.spec.timeoutMs, limitMs) });
    } catch (failure) {
      // The holder may be a later run (O8).
      const [last] = failure instanceof LockBusyError && limitMs < Infinity ? await this.#read() : [];
      if (last?.state === 'succeeded') return this.#outcome(false, last);
      throw failure;
    }
    try {
      return await this.#runLocked(grant, task);
    } finally {
      await grant.release();
    }
  }

  async #runLocked(grant: Grant, task: Task): Promise<Outcome> {
    const { plan, spec } = this;
    const summary = plan.occurrence && new JobSummary(this.context.transport, grant, plan.occurrence);
    const found = await this.#read();
    const [last, previous] = this.#replaced.get(found[0]?.token) ?? found;
    if (last?.state === 'succeeded') {
      await summary?.begin({ ...last, ...plan });
      return this.#outcome(false, last);
    }
    const run = this.#attemptAfter(last, grant);
    this.#replaced.set(grant.token, [last, previous]);
    try {
      await this.#write(grant, encode(run));
      await summary?.begin(run);
      grant.check();
      spec.cancel?.check();
    } catch (failure) {
      // A job that cannot start uses no attempt (O3).
      await this.#write(grant, previous?.text).then(() => summary?.update(), ignore);
      throw failure;
    }
    this.hasBegun = true;
    return this.context.running.run(grant, 'job', () => this.#attempt(grant, run, summary, task));
  }

  async #attempt(grant: Grant, run: RunRecord, summary: JobSummary | undefined, task: Task): Promise<Outcome> {
    const began = steady();
    const ended = (state: string): RunRecord => ({
      ...run,
      state,
      durationMs: Math.floor(steady() - began),
      deadlineMs: undefined,
    });
    let value;
    try {
      const lease = new JobLease(grant);
      value = check.finished(await task({ number: run.attempts, key: this.plan.key, lease, signal: lease.signal }));
      await grant.catchUp();
      // A task that was signalled to stop may have returned early.
      grant.check();
    } catch (failure) {
      await grant.catchUp();
      const [failed, error] = [ended('failed'), failureOf(grant, failure)];
      // The next caller treats a missing report like a failure.
      await this.#write(grant, encode(failed)).then(() => summary?.update(failed), ignore);
      throw error;
    }
    const succeeded = { ...ended('succeeded'), result: resultOf(grant.name, value) };
    await this.#writeWithRetries(grant, encode(succeeded));
    await summary?.update(succeeded);
    return this.#outcome(true, succeeded);
  }

  #attemptAfter(last: RunRecord | undefined, { name, token }: Grant): RunRecord {
    if (last && last.attempts >= this.plan.maxAttempts) {
      throw new AttemptsExhaustedError(
        `${quote(name)} with the key ${quote(this.plan.key)} has no attempt left: attempt ${last.attempts} on ${quote(last.host)}` +
          ` ${last.state === 'failed' ? 'failed' : 'lost its lock'}. Allow more attempts, or call forget() of the job`,
      );
    }
    const startedMs = Date.now();
    const deadlineMs = this.spec.atMostMs && startedMs + this.spec.atMostMs;
    return {
      ...this.plan,
      state: 'running',
      attempts: (last?.attempts ?? 0) + 1,
      host: hostname(),
      token,
      startedMs,
      deadlineMs,
    };
  }

  #outcome(ran: boolean, { result }: RunRecord): Outcome {
    return { ran, key: this.plan.key, result, text: result?.toString() };
  }

  async #read(): Promise<[RunRecord?, StoredRecord?]> {
    const record = await new RecordStore(this.context.transport, 'endings', this.spec.cancel).get(this.#recordKey);
    const run = record && decode(record);
    if (!record || run) return [run, record];
    throw new RejectedError(
      `the record ${quote(record.key)} is damaged or comes from a newer version, so the job was not started.` +
        ' Upgrade Claviger, or delete the record to let the job run',
    );
  }

  /** The server decides whether the lock is still held: a lease outlasts a restart, even if its holder cannot know. */
  async #writeWithRetries(guard: Grant, value: string): Promise<void> {
    for (const deadline = steady() + RECORDING_MS; ; await sleep(STEP_MS)) {
      try {
        await this.#store.put(this.#recordKey, value, { guard }, this.plan.occurrence?.retentionMs);
        return;
      } catch (failure) {
        if (failure instanceof LockLostError || steady() >= deadline) throw failure;
      }
    }
  }

  async #write(guard: Grant, value: string | undefined): Promise<void> {
    if (guard.heldMs() === 0) guard.check();
    if (value === undefined) await this.#store.delete(this.#recordKey, { guard });
    else await this.#store.put(this.#recordKey, value, { guard }, this.plan.occurrence?.retentionMs);
  }
}

/** A release by the task would keep its success from being recorded. */
class JobLease extends LeaseHandle {
  override release(): Promise<void> {
    warnOnce(
      `the job ${quote(this.name)} keeps its lock until its result is recorded. Remove the release from its task`,
    );
    return Promise.resolve();
  }
}
