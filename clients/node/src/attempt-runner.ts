import { hostname } from 'node:os';
import type { Attempt, Outcome, StoredRecord } from './api';
import { ignore } from './cancellation';
import * as check from './check';
import { steady } from './clock';
import type { ClientContext } from './context';
import { AttemptsExhaustedError, LockBusyError, RejectedError } from './errors';
import type { Grant } from './grant';
import { LeaseHandle, failureOf, take } from './lease';
import type { LockSpec } from './lock-spec';
import { quote, warnOnce } from './messages';
import { StartNote, isOfPeriodicJob } from './notes';
import type { Occurrence } from './occurrences';
import { reasonOf } from './reasons';
import { resultOf } from './results';
import {
  PADDING,
  type RunRecord,
  decode,
  encode,
  isPeriodic,
  keepMsOf,
  readFields,
  recordKey,
  writeWithOptionalReason,
} from './runs';
import { RecordStore } from './store';
import { writeSuccess } from './success';
import { JobSummary, removeReason } from './summary';
import { watchingExit } from './task-endings';

export type Task = (attempt: Attempt) => unknown;

export interface JobPlan {
  readonly key: string;
  readonly maxAttempts: number;
  readonly watched: boolean;
  readonly outlastOutages: boolean;
  readonly recordErrorMessages: boolean;
  readonly occurrence: Occurrence | undefined;
  readonly keepMs?: number;
}

/** Runs and records one caller's attempt of a job (O1 to O4). No signal ends a write, so none can hide a success. */
export class AttemptRunner {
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
    this.#recordKey = recordKey(spec.name, plan.key);
  }

  /** Returns whether to retry after an outage (O21). If only a timeout prevents that, the error gets the remedy. */
  outlasts(failure: Error): boolean {
    if (this.plan.outlastOutages) return true;
    if (!this.plan.occurrence) return false;
    const isLimited = this.spec.timeoutMs < Infinity || this.context.transport.ownLimitMs !== undefined;
    // After an abort, the error is the reason of the caller's signal.
    if (isLimited && !this.spec.cancel?.isCancelled) suggestOutlasting(failure);
    return !isLimited;
  }

  /**
   * @param limitMs the time until the next scheduled run.
   * @param gaveUp is called if the lock stays taken. It must not reject.
   */
  async run(task: Task, limitMs: number, gaveUp?: () => Promise<unknown>): Promise<Outcome> {
    let grant;
    try {
      grant = await take(this.context, { ...this.spec, timeoutMs: Math.min(this.spec.timeoutMs, limitMs) });
    } catch (failure) {
      if (!(failure instanceof LockBusyError)) throw failure;
      // The holder may be a later run (O8).
      const [[last]] = await Promise.all([limitMs < Infinity ? this.#read() : [], gaveUp?.()]);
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
    const { context, plan, spec } = this;
    const note = new StartNote(context, spec.name, spec.cancel);
    const summary = plan.occurrence && new JobSummary(context.transport, grant, plan.occurrence, note);
    const found = await this.#read();
    const [last, previous] = this.#replaced.get(found[0]?.token) ?? found;
    if (last?.state === 'succeeded') {
      await summary?.begin({ ...last, ...plan });
      return this.#outcome(false, last);
    }
    const run = { ...this.#attemptAfter(last, grant), keepMs: await this.#keepMsAfter(previous) };
    this.#replaced.set(grant.token, [last, previous]);
    try {
      await this.#write(grant, encode({ ...run, keepMs: undefined }) + PADDING);
      await summary?.begin(run);
      if (!summary && isPeriodic(previous) && readFields(previous?.text).reason)
        await removeReason(context.transport, grant, plan.key);
      grant.check();
      spec.cancel?.check();
    } catch (failure) {
      // A job that cannot start uses no attempt (O3).
      const rollback = previous
        ? this.#writeEnded(grant, previous.text, keepMsOf(previous))
        : this.#write(grant, undefined);
      await rollback.then(() => summary?.update(), ignore);
      throw failure;
    }
    this.hasBegun = true;
    return context.running.run(grant, 'job', () => this.#attempt(grant, run, summary, task));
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
      const attempt = { number: run.attempts, key: this.plan.key, lease, signal: lease.signal };
      value = check.finished(await watchingExit(grant.name, () => task(attempt)));
      await grant.catchUp();
      // A task that was signalled to stop may have returned early.
      grant.check();
    } catch (failure) {
      await grant.catchUp();
      const [failed, error] = [ended('failed'), failureOf(grant, failure)];
      const explained = { ...failed, reason: reasonOf(error, this.plan.recordErrorMessages) };
      // The next caller treats a missing report like a failure.
      await this.#writeEnded(grant, encode(explained), run.keepMs).then(
        hasReason => summary?.update(hasReason ? explained : failed),
        ignore,
      );
      throw error;
    }
    const success = { ...ended('succeeded'), result: resultOf(grant.name, value) };
    const succeeded = await watchingExit(grant.name, () => this.#writeSuccess(grant, success));
    await summary?.update(succeeded);
    return this.#outcome(true, succeeded);
  }

  /** If its run expired early, a periodic job would run again. */
  async #keepMsAfter(previous: StoredRecord | undefined): Promise<number | undefined> {
    const { context, plan, spec } = this;
    if (plan.keepMs === undefined || isPeriodic(previous)) return undefined;
    const store = new RecordStore(context.transport, 'endings', spec.cancel);
    return (await isOfPeriodicJob(store, spec.name, plan.key)) ? undefined : plan.keepMs;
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

  #writeSuccess(grant: Grant, succeeded: RunRecord): Promise<RunRecord> {
    const { transport, closing } = this.context;
    return writeSuccess(succeeded, {
      name: grant.name,
      key: this.plan.key,
      health: transport.health,
      put: (run, limitMs) => this.#put(grant, encode(run), run.keepMs, limitMs),
      outlasts: failure => !closing.isCancelled && !this.spec.cancel?.isCancelled && this.outlasts(failure),
    });
  }

  #writeEnded(guard: Grant, run: string, keepMs: number | undefined): Promise<boolean> {
    return writeWithOptionalReason(run, value => this.#write(guard, value, keepMs));
  }

  async #write(guard: Grant, value: string | undefined, keepMs?: number): Promise<void> {
    if (guard.heldMs() === 0) guard.check();
    if (value === undefined)
      await new RecordStore(this.context.transport, 'endings').delete(this.#recordKey, { guard });
    else await this.#put(guard, value, keepMs);
  }

  #put(guard: Grant, value: string, keepMs: number | undefined, limitMs?: number): Promise<bigint> {
    const store = new RecordStore(this.context.transport, 'endings', undefined, limitMs);
    return store.put(this.#recordKey, value, { guard }, keepMs ?? this.plan.occurrence?.retentionMs);
  }
}

function suggestOutlasting(failure: Error): void {
  const { message, stack } = failure;
  failure.message =
    `${message}. The job gives up because it or its client has a timeout.` +
    ' To keep trying for up to an hour, give the job outlastOutages: true';
  // Node prints the stack of an uncaught error, which has a copy of the message.
  if (typeof stack === 'string') failure.stack = stack.replace(message, () => failure.message);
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
