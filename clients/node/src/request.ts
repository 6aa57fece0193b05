import { randomUUID } from 'node:crypto';
import { Answer, fieldsOf, textOf } from './answer';
import { MAX_TIMER_MS, clearTimeout, setTimeout, steady } from './clock';
import type { NoAnswer } from './connections';
import type { Context } from './context';
import { LockBusyError } from './errors';
import { Line } from './line';
import { quote } from './messages';
import type { Terms } from './terms';
import { TURNS_TO_CONNECT, within } from './timers';
import { ANSWER_MS, BACKGROUND_RELEASE_MS, PAUSE_MS, RELEASE_MS, REST_MS, STEP_MS, WAITER_POLL_MS } from './times';
import type { Copy, Transport } from './transport';
import { Cancellation, ignore } from './waiting';

/** The waiters without a waiting call ask about this often in a second, however many names they wait for. */
const ASKS_PER_SECOND = 200;
const JSON_BODY = { 'content-type': 'application/json' };
const PERHAPS = 'The lock was perhaps granted. If so, it is given back or ends with its ttl';

/** Returns how long a request waits for a server. */
export function patienceOf({ timeoutMs, patienceMs }: Terms): number {
  return Math.max(STEP_MS, patienceMs ?? (timeoutMs || ANSWER_MS));
}

/** A request under /api/v1/requests, with a secret id of its own: its wait and its end. */
export class Request {
  readonly id = randomUUID();
  readonly path = `requests/${this.id}`;
  readonly failed: string;
  readonly transport: Transport;
  readonly #cancel = new Cancellation();
  readonly #began = steady();
  #heardAt = this.#began;
  /** Whether a server may know the request. */
  #isKnown = false;
  #underWay?: Promise<void>;
  #timer?: NodeJS.Timeout;

  constructor(
    private readonly context: Context,
    readonly terms: Terms,
  ) {
    this.transport = context.transport;
    this.failed = `cannot acquire the lock ${quote(terms.name)}`;
  }

  /** Waits for the grant, and passes it to `accept`. After any failure, the request is withdrawn. */
  async acquire<T>(accept: (answer: Answer) => T | Promise<T>): Promise<T> {
    const unfollow = this.#cancel.follow(this.terms.cancel, this.context.closed);
    this.context.requestBegan();
    try {
      const answer = await new Promise<Answer>((resolve, reject) => {
        this.#cancel.listen(reject);
        (this.terms.timeoutMs ? this.#waitInLine() : this.#put()).then(resolve, reject);
      });
      this.#cancel.check();
      if (answer.status === 423 || isWaiting(answer)) throw this.#busy(answer.fields.holders);
      return accept(answer);
    } catch (failure) {
      await within(STEP_MS, this.#end(this.#withdraw()));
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
    const { transport } = this;
    this.#timer = setTimeout(
      () => {
        if (transport.health.isDown(this.#began)) this.#cancel.cancel(transport.unavailable(this.failed));
        else if (line.isBlocked) this.#cancel.cancel(this.#busy());
        else this.#expireOutside(line, REST_MS);
      },
      Math.max(1, delayMs),
    );
  }

  async #wait(line: Line): Promise<Answer> {
    let answer = await line.entry.run(this.#cancel, () => {
      clearTimeout(this.#timer);
      return this.#put();
    });
    while (isWaiting(answer)) {
      const isQueued = answer.fields.state === 'queued';
      const longestMs = Math.ceil(Math.min(this.#leftMs, WAITER_POLL_MS));
      if (isQueued && longestMs <= 0) break;
      answer = (isQueued && (await this.#pause(line, longestMs))) || (await this.#put());
    }
    return answer;
  }

  /** Waits in a call if the request can be next and there is room, or else in the process. */
  async #pause(line: Line, longestMs: number): Promise<Answer | undefined> {
    const { transport } = this;
    let restMs = longestMs;
    const canBeNext = line.queue(this);
    if (canBeNext && transport.waits.free === 0) {
      restMs = Math.max(REST_MS, (1000 * this.context.lines.size) / ASKS_PER_SECOND);
    } else if (canBeNext) {
      this.#cancel.check();
      const call = { ...this.#copy(longestMs), waitMs: longestMs };
      const answer = await transport.waits.run(undefined, () => transport.attempt(call));
      if (answer instanceof Answer) {
        this.#heardAt = steady();
        return answer;
      }
      restMs = PAUSE_MS;
    }
    await line.rest(this, Math.min(longestMs, restMs), this.#cancel);
    return undefined;
  }

  /** Asks for the lock. Unless the request is a single try, the shortest wait takes or keeps a place in the queue. */
  async #put(): Promise<Answer> {
    const answer = await this.transport.send(
      Object.assign(this.#copy(Math.min(this.terms.timeoutMs, 1)), {
        lane: 'requests',
        failed: this.failed,
        perhaps: PERHAPS,
        since: this.#heardAt,
        deadline: this.#began + patienceOf(this.terms),
      } as const),
    );
    this.#heardAt = steady();
    return answer;
  }

  #copy(waitMs: number): Copy {
    const { name, ttlMs, atLeastMs, capacity, permits, mode, actor } = this.terms;
    return {
      method: 'PUT',
      path: this.path,
      secret: this.id,
      headers: JSON_BODY,
      body: JSON.stringify({
        name,
        label: this.transport.settings.label,
        ttl_seconds: ttlMs / 1000,
        wait_seconds: waitMs / 1000,
        at_least_seconds: atLeastMs ? atLeastMs / 1000 : undefined,
        capacity,
        permits,
        mode,
        actor,
      }),
      cancel: this.#cancel,
      observe: exchange => void (this.#underWay = exchange.then(result => this.#note(result), ignore)),
    };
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
    const result = await within(RELEASE_MS, ending, TURNS_TO_CONNECT);
    this.context.lines.get(this.terms.name)?.wakeFront();
    this.context.requestEnded();
    return result;
  }

  #delete(unused: boolean): Promise<Answer | undefined> {
    const path = unused ? `${this.path}?unused=true` : this.path;
    const deadline = steady() + BACKGROUND_RELEASE_MS;
    return this.transport
      .send({
        method: 'DELETE',
        path,
        secret: this.id,
        lane: 'endings',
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
