import { hostname } from 'node:os';
import type { Outcome } from './api';
import { steady } from './clock';
import type { Context } from './context';
import { LockLostError, UnavailableError } from './errors';
import { quote, warn } from './messages';
import { type Occurrence, PERIODS, untilNextMs } from './occurrences';
import { checkRetentionMs } from './retention';
import { isAwaitedBy } from './running';
import { FORMAT, fieldsOfOccurrence, form, startKey, summaryKey } from './runs';
import { Store } from './store';
import type { Terms } from './terms';
import { afterTurns } from './timers';
import { OUTAGE_MS, STEP_MS } from './times';
import { type Plan, type Task, Turn } from './turn';
import { Cancellation, sleep } from './waiting';

/** One call of a job until its task begins: it makes the job known, outlasts an outage, and ends with a shutdown. */
export class Start {
  readonly #cancel = new Cancellation();

  constructor(
    private readonly context: Context,
    private readonly terms: Terms,
    private readonly plan: Plan,
  ) {}

  async run(task: Task): Promise<Outcome> {
    const { closing, closed, running } = this.context;
    // After a turn, the caller awaits this call, if it ever does.
    if (closing.isCancelled) await afterTurns(1);
    const removers = [this.#cancel.follow(this.terms.cancel, closed)];
    try {
      const outcome = this.#persist(task);
      await new Promise((resolve, reject) => {
        removers.push(closing.listen(resolve));
        outcome.then(resolve, reject);
      });
      // A job within running work is a part of that work. Any other is a stand-by, unless its task has begun.
      if (closing.isCancelled && !isAwaitedBy(running.all())) removers.push(this.#cancel.follow(closing));
      return await outcome;
    } finally {
      removers.forEach(remove => remove());
    }
  }

  async #persist(task: Task): Promise<Outcome> {
    const { transport } = this.context;
    const { name, timeoutMs } = this.terms;
    const { key, occurrence, watched } = this.plan;
    const turn = new Turn(this.context, { ...this.terms, cancel: this.#cancel }, this.plan);
    if (!occurrence) return turn.run(task, Infinity);
    const startedMs = Date.now();
    const next = steady() + untilNextMs(occurrence, startedMs);
    const waitEnd = PERIODS.includes(occurrence.schedule) ? Infinity : next;
    let isNoted = !watched;
    let firstFailure;
    for (;;) {
      isNoted ||= await this.#note(occurrence, startedMs);
      try {
        return await turn.run(task, Math.max(1, Math.ceil(waitEnd - steady())));
      } catch (failure) {
        const { health, ownLimitMs } = transport;
        const isOutage = failure instanceof LockLostError || (failure instanceof UnavailableError && !health.isLasting);
        const isLimited = timeoutMs < Infinity || ownLimitMs !== undefined;
        const leftMs = Math.min(next, (health.downSince ?? firstFailure ?? steady()) + OUTAGE_MS) - steady();
        if (turn.hasBegun || !isOutage || isLimited || leftMs <= STEP_MS) throw failure;
        if (firstFailure === undefined) {
          const seconds = Math.round(leftMs / 1000);
          warn(
            `${failure.message}. The job ${quote(name)} keeps its key ${quote(key)}, and tries for ${seconds} s more`,
          );
        }
        firstFailure ??= steady();
        await sleep(STEP_MS, this.#cancel);
      }
    }
  }

  /** Makes a job without a summary known to the check, before anything can fail. Returns false if no server was reached. */
  async #note(own: Occurrence, startedMs: number): Promise<boolean> {
    const { name } = this.terms;
    const store = new Store(this.context.transport, 'requests', this.#cancel, STEP_MS);
    const start = { format: FORMAT, key: own.key, ...fieldsOfOccurrence(own), host: hostname(), started_ms: startedMs };
    try {
      if (!(await store.get(summaryKey(name))))
        await store.put(startKey(name), form(start), { version: 0n }, checkRetentionMs(own.due));
      return true;
    } catch (failure) {
      // Another host was first, or the identity may write only under the lock. The record of the run follows anyway (O12).
      return !(failure instanceof UnavailableError);
    }
  }
}
