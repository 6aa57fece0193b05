import { hostname } from 'node:os';
import type { Outcome } from './api';
import { AttemptRunner, type JobPlan, type Task } from './attempt-runner';
import { Cancellation, sleep } from './cancellation';
import { steady } from './clock';
import type { ClientContext } from './context';
import { LockLostError, UnavailableError } from './errors';
import { awaiting } from './call-sites';
import type { LockSpec } from './lock-spec';
import { quote, warn } from './messages';
import { StartNote, lacksRole } from './notes';
import { PERIODS, untilNextMs } from './occurrences';
import { checkRetentionMs } from './retention';
import { FORMAT, fieldsOfOccurrence, form, startKey, summaryKey } from './runs';
import { RecordStore } from './store';
import { afterIterations } from './timers';
import { OUTAGE_MS, STEP_MS } from './times';

/** One call of a job until its task begins: it makes the job known, outlasts an outage, and ends with a shutdown. */
export class JobInvocation {
  readonly #cancel = new Cancellation();

  constructor(
    private readonly context: ClientContext,
    private readonly spec: LockSpec,
    private readonly plan: JobPlan,
  ) {}

  async run(task: Task): Promise<Outcome> {
    const { closing, closed, running } = this.context;
    // After an iteration of the event loop, the caller awaits this call, if it ever does.
    if (closing.isCancelled) await afterIterations(1);
    const removers = [this.#cancel.follow(this.spec.cancel, closed)];
    try {
      const outcome = this.#runWithRetries(task);
      await new Promise((resolve, reject) => {
        removers.push(closing.listen(resolve));
        outcome.then(resolve, reject);
      });
      // A job within running work is a part of that work. Any other is a stand-by, unless its task has begun.
      if (closing.isCancelled && awaiting(running.all()).length === 0) removers.push(this.#cancel.follow(closing));
      return await outcome;
    } finally {
      removers.forEach(remove => remove());
    }
  }

  async #runWithRetries(task: Task): Promise<Outcome> {
    const { transport } = this.context;
    const { name } = this.spec;
    const { key, occurrence, watched } = this.plan;
    const runner = new AttemptRunner(this.context, { ...this.spec, cancel: this.#cancel }, this.plan);
    const [startedMs, began] = [Date.now(), steady()];
    const next = occurrence ? steady() + untilNextMs(occurrence, startedMs) : Infinity;
    const isOfPeriod = occurrence && PERIODS.includes(occurrence.schedule);
    let waitEnd = isOfPeriod ? Infinity : next;
    let isRecorded = !occurrence || !watched;
    const gaveUp = async (): Promise<boolean> => isRecorded || this.#recordStart(startedMs, true);
    let firstFailure;
    for (;;) {
      isRecorded ||= await this.#recordStart(startedMs);
      try {
        return await runner.run(task, Math.max(1, Math.ceil(waitEnd - steady())), gaveUp);
      } catch (failure) {
        const { health } = transport;
        const isOutage =
          failure instanceof LockLostError || (failure instanceof UnavailableError && !health.isPermanent);
        const leftMs = Math.min(next, (health.downSince ?? firstFailure ?? steady()) + OUTAGE_MS) - steady();
        if (runner.hasBegun || !isOutage || leftMs <= STEP_MS || !runner.outlasts(failure, steady() - began))
          throw failure;
        // A retry must not start the caller's own timeout anew.
        waitEnd = Math.min(waitEnd, began + runner.patienceMs);
        if (firstFailure === undefined) {
          const seconds = Math.round(Math.min(leftMs, waitEnd - steady()) / 1000);
          warn(
            `${failure.message}. The job ${quote(name)} keeps its key ${quote(key)}, and tries for ${seconds} s more` +
              (isOfPeriod
                ? '. To end the wait sooner, as in a web request, give the job a timeoutMs without outlastOutages'
                : ''),
          );
        }
        firstFailure ??= steady();
        await sleep(STEP_MS, this.#cancel);
      }
    }
  }

  /**
   * Makes a job without a summary known to the check, before anything can fail. Returns false if that is still to be done.
   * With only the role `lock`, the run does it, or a note if the caller has given up its wait (O19).
   */
  async #recordStart(startedMs: number, hasGivenUp = false): Promise<boolean> {
    const own = this.plan.occurrence;
    if (!own) return true;
    const { name } = this.spec;
    const store = new RecordStore(this.context.transport, 'requests', this.#cancel, STEP_MS);
    const start = { format: FORMAT, key: own.key, ...fieldsOfOccurrence(own), host: hostname(), started_ms: startedMs };
    const [value, ttlMs] = [form(start), checkRetentionMs(own.due)];
    try {
      if (!(await store.get(summaryKey(name)))) await store.put(startKey(name), value, { version: 0n }, ttlMs);
      return true;
    } catch (failure) {
      if (hasGivenUp && lacksRole(failure))
        await new StartNote(this.context, name, this.#cancel).writeIfAbsent(value, ttlMs);
      // No failure keeps the job from running (O12). A conflict shows that another host was first.
      return !(failure instanceof UnavailableError || lacksRole(failure));
    }
  }
}
