import { randomUUID } from 'node:crypto';
import { Answer, fieldsOf, textOf } from './answer';
import { MAX_TIMER_MS, clearTimeout, setTimeout, steady } from './clock';
import type { NoAnswer } from './connections';
import type { Context } from './context';
import { LockBusyError } from './errors';
import { Line } from './line';
import { quote } from './messages';
import type { Terms } from './terms';
import { Cancellation, ignore, within } from './waiting';

/** How long a call that must not wait is repeated. That is enough for a failover (L7). */
const TRY_MS = 4000;
const MIN_PATIENCE_MS = 1000;
/** The wait of a call that only takes or keeps a place in the queue. */
const SHORT_WAIT_MS = 1;
/** A waiter has 10 s to collect its grant (H3). That must be enough to leave a frozen server. */
const LONG_WAIT_MS = 5000;
const MIN_REST_MS = 100;
const REST_PER_LINE_MS = 5;
const RELEASE_TIMEOUT_MS = 5000;
const WITHDRAWAL_TIMEOUT_MS = 1000;
const MAX_END_MS = 120_000;
const JSON_BODY = { 'content-type': 'application/json' };
const PERHAPS = 'The lock was perhaps granted. If so, it is given back or ends with its ttl';

/** Returns how long a request waits for a server. */
export function patienceOf({ timeoutMs, patienceMs }: Terms): number {
  return Math.max(MIN_PATIENCE_MS, patienceMs ?? (timeoutMs || TRY_MS));
}

/** A request under /api/v1/requests, with a secret id of its own: its wait and its end. */
export class Request {
  readonly id = randomUUID();
  readonly path = `requests/${this.id}`;
  readonly failed: string;
  readonly #cancel = new Cancellation();
  readonly #began = steady();
  #heardAt = this.#began;
  /** Whether a server may know the request. */
  #isKnown = false;
  #underWay?: Promise<void>;
  #timer?: NodeJS.Timeout;

  constructor(
    readonly context: Context,
    readonly terms: Terms,
  ) {
    this.failed = `cannot acquire the lock ${quote(terms.name)}`;
  }

  /** Waits for the grant, and passes it to `accept`. After any failure, the request is withdrawn. */
  async acquire<T>(accept: (answer: Answer) => T): Promise<T> {
    const unfollow = this.#cancel.follow(this.terms.cancel, this.context.closing);
    this.context.requestBegan();
    try {
      const answer = await new Promise<Answer>((resolve, reject) => {
        this.#cancel.listen(reject);
        (this.terms.timeoutMs ? this.#waitInLine() : this.#put(0)).then(resolve, reject);
      });
      this.#cancel.check();
      if (answer.status === 423 || isWaiting(answer)) throw this.#busy(answer.fields.holders);
      return accept(answer);
    } catch (failure) {
      await within(WITHDRAWAL_TIMEOUT_MS, this.#end(this.#withdraw()));
      throw failure;
    } finally {
      unfollow();
    }
  }

  /** Returns the server's answer, if it comes soon. An unused grant has no minimum hold time (S15). */
  release(unused: boolean): Promise<Answer | undefined> {
    return this.#end(this.#delete(unused));
  }

  get #leftMs(): number {
    return this.#began + this.terms.timeoutMs - steady();
  }

  async #waitInLine(): Promise<Answer> {
    const { lines } = this.context;
    const line = lines.get(this.terms.name) ?? new Line();
    if (line.members++ === 0) lines.set(this.terms.name, line);
    else if (this.#leftMs < MAX_TIMER_MS) this.#expireOutside(line, this.#leftMs);
    try {
      // The server finds a deadlock only among the requests that it knows.
      return await (this.terms.actor ? this.#wait(line) : line.places.run(this.#cancel, () => this.#wait(line)));
    } finally {
      clearTimeout(this.#timer);
      line.leave(this);
      if (--line.members === 0) lines.delete(this.terms.name);
    }
  }

  /** Ends a request that has not reached the server in its time, once those before it show why. */
  #expireOutside(line: Line, delayMs: number): void {
    const { transport } = this.context;
    this.#timer = setTimeout(
      () => {
        if (transport.isDown(this.#began)) this.#cancel.cancel(transport.unavailable(this.failed));
        else if (line.isBlocked) this.#cancel.cancel(this.#busy());
        else this.#expireOutside(line, MIN_REST_MS);
      },
      Math.max(1, delayMs),
    );
  }

  async #wait(line: Line): Promise<Answer> {
    const { lines, transport } = this.context;
    let answer = await line.entry.run(this.#cancel, () => {
      clearTimeout(this.#timer);
      return this.#put(SHORT_WAIT_MS);
    });
    while (isWaiting(answer)) {
      let waitMs = SHORT_WAIT_MS;
      if (answer.fields.state === 'queued') {
        const longestMs = Math.ceil(Math.min(this.#leftMs, LONG_WAIT_MS));
        if (longestMs <= 0) break;
        if (!line.queue(this)) await line.rest(this, longestMs, this.#cancel);
        else if (transport.lanes.waits.hasRoom) waitMs = longestMs;
        else
          await line.rest(
            this,
            Math.min(longestMs, Math.max(MIN_REST_MS, REST_PER_LINE_MS * lines.size)),
            this.#cancel,
          );
      }
      answer = await this.#put(waitMs);
    }
    return answer;
  }

  async #put(waitMs: number): Promise<Answer> {
    const { name, ttlMs, atLeastMs, capacity, permits, mode, actor } = this.terms;
    const isLong = waitMs > SHORT_WAIT_MS;
    const answer = await this.context.transport.send({
      method: 'PUT',
      path: this.path,
      secret: this.id,
      headers: JSON_BODY,
      body: JSON.stringify({
        name,
        label: this.context.label,
        ttl_seconds: ttlMs / 1000,
        wait_seconds: waitMs / 1000,
        at_least_seconds: atLeastMs ? atLeastMs / 1000 : undefined,
        capacity,
        permits,
        mode,
        actor,
      }),
      waitMs: isLong ? waitMs : 0,
      lane: isLong ? 'waits' : 'requests',
      failed: this.failed,
      perhaps: PERHAPS,
      since: this.#heardAt,
      deadline: this.#began + patienceOf(this.terms),
      cancel: this.#cancel,
      observe: exchange => void (this.#underWay = exchange.then(result => this.#note(result), ignore)),
    });
    this.#heardAt = steady();
    return answer;
  }

  #note(result: Answer | NoAnswer): void {
    this.#underWay = undefined;
    this.#isKnown ||=
      result instanceof Answer
        ? [200, 408].includes(result.status) || result.status >= 500 || isWaiting(result)
        : result.sent;
  }

  async #withdraw(): Promise<void> {
    if (this.#underWay) {
      // This ends a call that waits. It can also overtake that call, and must then follow it again (S9).
      this.#isKnown = false;
      await Promise.all([this.#underWay, this.#delete(true)]);
    }
    if (this.#isKnown) await this.#delete(true);
  }

  async #end<T>(ending: Promise<T>): Promise<T | undefined> {
    const result = await within(RELEASE_TIMEOUT_MS, ending);
    this.context.lines.get(this.terms.name)?.wakeFront();
    this.context.requestEnded();
    return result;
  }

  /** A lease stands still while the server is down, so this call is repeated beyond the ttl. */
  #delete(unused: boolean): Promise<Answer | undefined> {
    const path = unused ? `${this.path}?unused=true` : this.path;
    const deadline = steady() + MAX_END_MS;
    return this.context.transport
      .send({
        method: 'DELETE',
        path,
        secret: this.id,
        lane: 'releases',
        failed: 'cannot release',
        background: true,
        deadline,
      })
      .catch(() => undefined);
  }

  #busy(holders?: unknown): LockBusyError {
    const { name, timeoutMs } = this.terms;
    const labels = Array.isArray(holders)
      ? holders
          .slice(0, 3)
          .map(each => quote(textOf(fieldsOf(each).label)))
          .join(', ')
      : '';
    return new LockBusyError(
      `the lock ${quote(name)} is taken${timeoutMs ? ` after ${timeoutMs} ms` : ''}${labels && `. Held by ${labels}`}`,
    );
  }
}

function isWaiting({ status, fields }: Answer): boolean {
  return status === 429 && (fields.state === 'queued' || fields.state === 'ready');
}
