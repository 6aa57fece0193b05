import { randomUUID } from 'node:crypto';
import { Cancellation, ignore } from './cancellation';
import { MAX_TIMER_MS, clearTimeout, setTimeout, steady } from './clock';
import type { CallFailure } from './connections';
import type { ClientContext } from './context';
import { LockBusyError } from './errors';
import type { LockSpec } from './lock-spec';
import { quote } from './messages';
import { endRequest } from './renewal';
import { Response, fieldsOf, textOf } from './response';
import { ITERATIONS_TO_CONNECT, within } from './timers';
import {
  BACKGROUND_RELEASE_MS,
  MAX_BACKOFF_MS,
  RELEASE_MS,
  RESPONSE_MS,
  SHORT_POLL_MS,
  STEP_MS,
  WAITER_POLL_MS,
} from './times';
import type { SingleCall, Transport } from './transport';
import { WaitQueue } from './wait-queue';

/** The waiters without a waiting call poll about this often in a second, however many names they wait for. */
const POLLS_PER_SECOND = 200;
const JSON_BODY = { 'content-type': 'application/json' };
const MAYBE_GRANTED = 'The lock was perhaps granted. If so, it is given back or ends with its ttl';

/** Returns how long a request waits for a server. */
export function retryTimeoutOf({ timeoutMs, retryTimeoutMs }: LockSpec): number {
  return Math.max(STEP_MS, retryTimeoutMs ?? (timeoutMs || RESPONSE_MS));
}

/** A request under /api/v1/requests, with a secret id of its own: its wait and its end. */
export class LockRequest {
  readonly id = randomUUID();
  readonly path = `requests/${this.id}`;
  readonly failed: string;
  readonly transport: Transport;
  readonly #cancel = new Cancellation();
  readonly #began = steady();
  #respondedAt = this.#began;
  /** Whether a server may know the request. */
  #isKnown = false;
  #isCounted = true;
  #inFlight?: Promise<void>;
  #timer?: NodeJS.Timeout;

  constructor(
    private readonly context: ClientContext,
    readonly spec: LockSpec,
  ) {
    this.transport = context.transport;
    this.failed = `cannot acquire the lock ${quote(spec.name)}`;
  }

  /** Waits for the grant, and passes it to `accept`. After any failure, the request is withdrawn. */
  async acquire<T>(accept: (response: Response) => T | Promise<T>): Promise<T> {
    const unfollow = this.#cancel.follow(this.spec.cancel, this.context.closed);
    this.context.requestBegan();
    try {
      const response = await new Promise<Response>((resolve, reject) => {
        this.#cancel.listen(reject);
        (this.spec.timeoutMs ? this.#waitInQueue() : this.#put()).then(resolve, reject);
      });
      this.#cancel.check();
      if (response.status === 423 || isWaiting(response)) throw this.#busy(response.fields.holders);
      return accept(response);
    } catch (failure) {
      await within(STEP_MS, this.#end(this.#withdraw()));
      throw failure;
    } finally {
      unfollow();
    }
  }

  /** Returns the server's response, if it comes soon. An unused grant has no minimum hold time (S15). */
  release(unused: boolean): Promise<Response | undefined> {
    return this.#end(this.#delete(unused));
  }

  /** Lets the client close without this request. */
  detach(): void {
    if (this.#isCounted) this.context.requestEnded();
    this.#isCounted = false;
  }

  get #leftMs(): number {
    return this.#began + this.spec.timeoutMs - steady();
  }

  async #waitInQueue(): Promise<Response> {
    const { waitQueues } = this.context;
    const queue = waitQueues.get(this.spec.name) ?? new WaitQueue();
    if (queue.size++ === 0) waitQueues.set(this.spec.name, queue);
    else if (this.#leftMs < MAX_TIMER_MS) this.#expireLocally(queue, this.#leftMs);
    try {
      // The server finds a deadlock only among the requests that it knows.
      return await (this.spec.actor ? this.#wait(queue) : queue.slots.run(this.#cancel, () => this.#wait(queue)));
    } finally {
      clearTimeout(this.#timer);
      queue.leave(this);
      if (--queue.size === 0) waitQueues.delete(this.spec.name);
    }
  }

  /** Ends a request that has not reached the server in its time, once those before it show why. */
  #expireLocally(queue: WaitQueue, delayMs: number): void {
    const { transport } = this;
    this.#timer = setTimeout(
      () => {
        if (transport.health.isDown(this.#began)) this.#cancel.cancel(transport.unavailable(this.failed));
        else if (queue.isBlocked) this.#cancel.cancel(this.#busy());
        else this.#expireLocally(queue, SHORT_POLL_MS);
      },
      Math.max(1, delayMs),
    );
  }

  async #wait(queue: WaitQueue): Promise<Response> {
    let response = await queue.admission.run(this.#cancel, () => {
      clearTimeout(this.#timer);
      return this.#put();
    });
    while (isWaiting(response)) {
      const isQueued = response.fields.state === 'queued';
      const maxMs = Math.ceil(Math.min(this.#leftMs, WAITER_POLL_MS));
      if (isQueued && maxMs <= 0) break;
      response = (isQueued && (await this.#pause(queue, maxMs))) || (await this.#put());
    }
    return response;
  }

  /** Waits in a call if the request can be next and there is room, or else in the process. */
  async #pause(queue: WaitQueue, maxMs: number): Promise<Response | undefined> {
    const { transport } = this;
    let sleepMs = maxMs;
    const canBeNext = queue.enqueue(this);
    if (canBeNext && transport.waits.free === 0) {
      sleepMs = Math.max(SHORT_POLL_MS, (1000 * this.context.waitQueues.size) / POLLS_PER_SECOND);
    } else if (canBeNext) {
      this.#cancel.check();
      const call = { ...this.#call(maxMs), waitMs: maxMs };
      const response = await transport.waits.run(undefined, () => transport.attempt(call));
      if (response instanceof Response) {
        this.#respondedAt = steady();
        return response;
      }
      sleepMs = MAX_BACKOFF_MS;
    }
    await queue.sleep(this, Math.min(maxMs, sleepMs), this.#cancel);
    return undefined;
  }

  /** Requests the lock. Unless the request is a single try, the shortest wait takes or keeps a position in the queue. */
  async #put(): Promise<Response> {
    const response = await this.transport.send(
      Object.assign(this.#call(Math.min(this.spec.timeoutMs, 1)), {
        lane: 'requests',
        failed: this.failed,
        maybeAppliedText: MAYBE_GRANTED,
        since: this.#respondedAt,
        deadline: this.#began + retryTimeoutOf(this.spec),
      } as const),
    );
    this.#respondedAt = steady();
    return response;
  }

  #call(waitMs: number): SingleCall {
    const { name, ttlMs, atLeastMs, capacity, permits, mode, actor } = this.spec;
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
      observe: exchange => void (this.#inFlight = exchange.then(result => this.#recordResult(result), ignore)),
    };
  }

  #recordResult(result: Response | CallFailure): void {
    this.#inFlight = undefined;
    this.#isKnown ||=
      result instanceof Response
        ? [200, 408].includes(result.status) || (result.status >= 500 && !result.refusesConnection) || isWaiting(result)
        : result.sent;
  }

  async #withdraw(): Promise<void> {
    if (this.#inFlight) {
      // This ends a call that waits. It can also overtake that call, and must then follow it again (S9).
      this.#isKnown = false;
      await Promise.all([this.#inFlight, this.#delete(true)]);
    }
    if (this.#isKnown) await this.#delete(true);
  }

  async #end<T>(ending: Promise<T>): Promise<T | undefined> {
    const result = await within(RELEASE_MS, ending, ITERATIONS_TO_CONNECT);
    this.context.waitQueues.get(this.spec.name)?.wakeHead();
    this.detach();
    return result;
  }

  #delete(unused: boolean): Promise<Response | undefined> {
    return endRequest(this.transport, this.id, unused, BACKGROUND_RELEASE_MS);
  }

  #busy(holders?: unknown): LockBusyError {
    const { name, timeoutMs } = this.spec;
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

function isWaiting({ status, fields }: Response): boolean {
  return status === 429 && (fields.state === 'queued' || fields.state === 'ready');
}
