import { Cancellation, ignore } from './cancellation';
import { type Instant, elapsed, now, steady } from './clock';
import type { ClientContext } from './context';
import { LockLostError, UnavailableError } from './errors';
import type { LockSpec } from './lock-spec';
import { quote, warn } from './messages';
import { LockRequest } from './request';
import { Response, serialOf } from './response';
import { ITERATIONS_TO_READ, RenewalTimer, afterIterations } from './timers';
import { MARGIN_MS, TICK_MS, renewalIntervalMs, renewalTimeoutMs } from './times';

/** The waiting calls that holders leave to waiters. */
const RESERVED_FOR_WAITERS = 24;
const ENDED = new Error('the grant has ended');

/** Keeps a grant: renews it, watches for its revocation, and signals its loss. It never acquires anew (H4). */
export class Grant {
  readonly name: string;
  readonly token: bigint;
  readonly spec: LockSpec;
  /** Is cancelled with a LockLostError when the work must stop. After a time limit, the grant is still held (O10). */
  readonly stopped = new Cancellation();
  /** Is cancelled when the renewals end. */
  readonly #ended = new Cancellation();
  readonly #request: LockRequest;
  readonly #granted = now();
  readonly #timer = new RenewalTimer(() => this.#tick());
  #confirmed: Instant;
  #validMs: number;
  #isRenewing = false;
  #isPolling = false;
  #isAbandoned = false;
  /** The longest recent block of the event loop, and its end. */
  #block?: { ms: number; at: number };
  #rejection = '';
  #interruption?: string;
  #hasSignal = false;
  #loss?: LockLostError;
  #permit?: Grant;
  #release?: Promise<void>;

  static acquire(context: ClientContext, spec: LockSpec): Promise<Grant> {
    const request = new LockRequest(context, spec);
    return request.acquire(response => new Grant(request, response).#ready());
  }

  private constructor(request: LockRequest, response: Response) {
    const token = serialOf(response.fields.token);
    const validMs = validMsOf(response, request.spec);
    if (token === undefined || validMs === undefined || response.fields.state !== 'held')
      throw response.rejection(request.failed);
    if (validMs <= elapsed(response.sent))
      throw new UnavailableError(
        `${request.failed}: the grant arrived after its ttl, and is given back. Use a longer ttlMs`,
      );
    this.name = request.spec.name;
    this.token = token;
    this.spec = request.spec;
    this.#request = request;
    this.#confirmed = response.sent;
    this.#validMs = validMs;
  }

  /** A grant that arrives late sends its renewal before the work can block the event loop. */
  #ready(): Grant | Promise<Grant> {
    this.#tick();
    return this.#isRenewing ? afterIterations(1).then(() => this) : this;
  }

  /** Why the work must stop, according to the clock. */
  get loss(): LockLostError | undefined {
    this.remainingMs();
    return this.#loss;
  }

  /** Returns how long the grant is certainly held, also beyond the time limit. */
  heldMs(): number {
    if (this.#ended.isCancelled) return 0;
    const leftMs = this.#validMs - elapsed(this.#confirmed);
    if (leftMs <= 0) this.lose(this.#causeOfExpiry());
    return Math.max(0, leftMs);
  }

  /** Returns how long the holder may work. */
  remainingMs(): number {
    const { atMostMs } = this.spec;
    const heldMs = this.heldMs();
    const allowedMs = atMostMs ? atMostMs - elapsed(this.#granted) : Infinity;
    if (heldMs > 0 && allowedMs <= 0)
      this.stop(`its work has exceeded atMostMs of ${atMostMs}. It stays taken until it is released`);
    return this.#loss || heldMs === 0 ? 0 : Math.min(heldMs, allowedMs);
  }

  check(): void {
    if (this.remainingMs() === 0) throw this.#loss ?? new LockLostError(`the lock ${quote(this.name)} was released`);
  }

  /** If only a renewal whose response is unread can have kept the grant, returns the wait for the loop to read it. */
  catchUp(): Promise<void> | undefined {
    const isInDoubt = this.#isRenewing && !this.#ended.isCancelled && elapsed(this.#confirmed) >= this.#validMs;
    return isInDoubt ? afterIterations(ITERATIONS_TO_READ) : undefined;
  }

  /** Signals the holder to stop, and keeps the lock. */
  stop(cause: string): void {
    this.stopped.cancel((this.#loss ??= new LockLostError(`lost the lock ${quote(this.name)}: ${cause}`)));
  }

  /** Signals the holder to stop, once it checks its lease. Work that never checks cannot end early, so its result counts. */
  interrupt(cause: string): void {
    this.#interruption = cause;
    if (this.#hasSignal) this.markObserved();
  }

  /** Notes that the holder reads the state of its lease: now, or from now on through a signal. */
  markObserved(throughSignal = false): void {
    this.#hasSignal ||= throughSignal;
    if (this.#interruption === undefined || this.#ended.isCancelled) return;
    const message = `the work under the lock ${quote(this.name)} was told to stop: ${this.#interruption}`;
    this.stopped.cancel((this.#loss ??= new LockLostError(message)));
  }

  /** Lets the grant end with its ttl, unless it is released before. */
  abandon(cause: string): void {
    [this.#isAbandoned, this.#rejection] = [true, cause];
  }

  lose(cause: string): void {
    if (this.#ended.isCancelled) return;
    this.#endRenewals();
    this.stop(cause);
    // The next caller of the pool can have the permit now. It waits until an item is free.
    void this.#permit?.release();
  }

  /** Ties the permit of a pool to this grant of an item. */
  own(permit: Grant): void {
    this.#permit = permit;
    permit.unref();
    permit.stopped.listen(({ message }) => this.#ended.isCancelled || this.stop(message));
  }

  /** Lets the process exit while the grant is held. */
  unref(): void {
    this.#timer.unref();
  }

  /** Never rejects. Afterwards, `loss` shows whether the lock was held until now. */
  release(unused = false): Promise<void> {
    return (this.#release ??= this.#releaseOnServer(unused));
  }

  async #releaseOnServer(unused: boolean): Promise<void> {
    const catchingUp = this.catchUp();
    if (catchingUp) await catchingUp;
    this.remainingMs();
    const wasHeld = !this.#ended.isCancelled;
    this.#endRenewals();
    const response = await this.#request.release(unused);
    if (wasHeld && response?.status === 410) {
      if (!response.retried) this.stop(`it had ended before its release: ${causeOfLoss(response)}`);
    } else if (wasHeld && response?.status !== 204) {
      warn(`the release of the lock ${quote(this.name)} is not confirmed. It ends with its ttl at the latest`);
    }
    // The item comes first, so that the next caller finds it free.
    if (this.#permit) await this.#permit.release();
  }

  #endRenewals(): void {
    this.#timer.clear();
    this.#ended.cancel(ENDED);
  }

  /** Notes how late the timer is, and returns the longest block of the event loop since the confirmed call was sent. */
  #measureBlock(): number {
    const { lateMs } = this.#timer;
    const earlierMs = this.#block && this.#block.at > this.#confirmed.steady ? this.#block.ms : 0;
    if (lateMs <= Math.max(earlierMs, MARGIN_MS)) return earlierMs;
    this.#block = { ms: lateMs, at: steady() };
    return lateMs;
  }

  #causeOfExpiry(): string {
    if (steady() - this.#confirmed.steady < this.#validMs - MARGIN_MS)
      return 'the wall clock has jumped past its ttl. The machine was suspended, or its clock was set';
    const blockMs = Math.round(this.#measureBlock());
    const causes = [
      blockMs > this.spec.ttlMs / 10 &&
        `the event loop was blocked, or the process was paused, for at least ${blockMs} ms`,
      this.#request.transport.health.failureReason || this.#rejection,
    ];
    return `no renewal was confirmed in time: ${causes.filter(Boolean).join(', and ') || 'the server did not answer'}`;
  }

  #tick(): void {
    const blockMs = this.#measureBlock();
    const catchingUp = this.#timer.lateMs > MARGIN_MS && this.catchUp();
    if (catchingUp) {
      this.#timer.clear();
      return void catchingUp.then(() => this.#tick());
    }
    const leftMs = this.remainingMs() || this.heldMs();
    if (leftMs === 0) return;
    const intervalMs = renewalIntervalMs(this.spec.ttlMs);
    // Another block may follow, and the response is read only after it.
    const untilRenewalMs = intervalMs - elapsed(this.#confirmed) - blockMs;
    this.#timer.set(Math.min(leftMs, untilRenewalMs > 0 ? untilRenewalMs : intervalMs / 4, TICK_MS));
    if (this.#isAbandoned) return;
    if (untilRenewalMs <= 0 && !this.#isRenewing) void this.#renew();
    // Without a waiting call, the next renewal shows a revocation. The server keeps the lock until then.
    const mayPoll = !this.#isPolling && this.#request.transport.waits.free > RESERVED_FOR_WAITERS;
    if (mayPoll && steady() - this.#granted.steady > TICK_MS - MARGIN_MS) void this.#poll(intervalMs);
  }

  async #renew(): Promise<void> {
    const { transport, path, id } = this.#request;
    this.#isRenewing = true;
    // The next tick retries a call that has failed.
    const response = await transport
      .send({
        method: 'POST',
        path: `${path}/renew`,
        secret: id,
        lane: 'renewals',
        responseTimeoutMs: renewalTimeoutMs(this.spec.ttlMs),
        failed: 'cannot renew',
        background: true,
        cancel: this.#ended,
      })
      .catch(ignore);
    this.#isRenewing = false;
    if (!response || this.#showsLoss(response)) return;
    const validMs = validMsOf(response, this.spec);
    if (validMs === undefined || serialOf(response.fields.token) === undefined) {
      this.#rejection = `the server has refused it (${response.reason})`;
    } else {
      // The same token proves that the grant was held all the time, however late the response is read.
      [this.#confirmed, this.#validMs, this.#rejection] = [response.sent, validMs, ''];
      this.#tick();
    }
  }

  /** Waits for a revocation. The release ends this call on the server, so its connection serves the next holder. */
  async #poll(waitMs: number): Promise<void> {
    const { transport, path, id } = this.#request;
    const call = { method: 'GET', path: `${path}?wait=${waitMs / 1000}`, secret: id, waitMs, background: true };
    this.#isPolling = true;
    const response = await transport.waits.run(undefined, () => transport.attempt(call)).catch(ignore);
    this.#isPolling = false;
    if (response instanceof Response) this.#showsLoss(response);
  }

  /** Returns whether the grant has ended, by this response or before. */
  #showsLoss(response: Response): boolean {
    const token = serialOf(response.fields.token);
    if (response.status === 410) this.lose(causeOfLoss(response));
    else if (response.status === 200 && token !== undefined && token !== this.token)
      this.lose('the server has ended it, and has granted it anew');
    return this.#ended.isCancelled;
  }
}

function validMsOf({ status, fields }: Response, { ttlMs }: LockSpec): number | undefined {
  return status === 200 && typeof fields.valid_seconds === 'number'
    ? Math.min(1000 * fields.valid_seconds, ttlMs - MARGIN_MS)
    : undefined;
}

function causeOfLoss(response: Response): string {
  // The server's message asks for a DELETE, which this client sends by itself.
  return response.code === 'revoked' ? 'an administrator has revoked it' : response.reason;
}
