import { Answer, serialOf } from './answer';
import { type Instant, elapsed, now, steady } from './clock';
import type { Context } from './context';
import { LockLostError, UnavailableError } from './errors';
import { quote, warn } from './messages';
import { Request } from './request';
import type { Terms } from './terms';
import { Alarm, TURNS_TO_READ, afterTurns } from './timers';
import { MARGIN_MS, TICK_MS, renewalAnswerMs, renewalIntervalMs } from './times';
import { Cancellation, ignore } from './waiting';

/** The waiting calls that holders leave to waiters. */
const WAITS_OF_WAITERS = 24;
const ENDED = new Error('the grant has ended');

/** Keeps a grant: renews it, watches for its revocation, and announces its loss. It never acquires anew (H4). */
export class Grant {
  readonly name: string;
  readonly token: bigint;
  readonly terms: Terms;
  /** Is cancelled with a LockLostError when the work must stop. After a time limit, the grant is still held (O10). */
  readonly stopped = new Cancellation();
  /** Is cancelled when the renewals end. */
  readonly #ended = new Cancellation();
  readonly #request: Request;
  readonly #granted = now();
  readonly #alarm = new Alarm(() => this.#tick());
  #confirmed: Instant;
  #validMs: number;
  #isRenewing = false;
  #isPolling = false;
  #isAbandoned = false;
  /** The longest recent block of the event loop, and its end. */
  #block?: { ms: number; at: number };
  #refusal = '';
  #interruption?: string;
  #hasSignal = false;
  #loss?: LockLostError;
  #permit?: Grant;
  #release?: Promise<void>;

  static acquire(context: Context, terms: Terms): Promise<Grant> {
    const request = new Request(context, terms);
    return request.acquire(answer => new Grant(request, answer).#ready());
  }

  private constructor(request: Request, answer: Answer) {
    const token = serialOf(answer.fields.token);
    const validMs = validMsOf(answer, request.terms);
    if (token === undefined || validMs === undefined || answer.fields.state !== 'held')
      throw answer.refusal(request.failed);
    if (validMs <= elapsed(answer.sent))
      throw new UnavailableError(
        `${request.failed}: the grant arrived after its ttl, and is given back. Use a longer ttlMs`,
      );
    this.name = request.terms.name;
    this.token = token;
    this.terms = request.terms;
    this.#request = request;
    this.#confirmed = answer.sent;
    this.#validMs = validMs;
  }

  /** A grant that arrives late sends its renewal before the work can block the event loop. */
  #ready(): Grant | Promise<Grant> {
    this.#tick();
    return this.#isRenewing ? afterTurns(1).then(() => this) : this;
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
    const { atMostMs } = this.terms;
    const heldMs = this.heldMs();
    const allowedMs = atMostMs ? atMostMs - elapsed(this.#granted) : Infinity;
    if (heldMs > 0 && allowedMs <= 0)
      this.stop(`its work has exceeded atMostMs of ${atMostMs}. It stays taken until it is released`);
    return this.#loss || heldMs === 0 ? 0 : Math.min(heldMs, allowedMs);
  }

  check(): void {
    if (this.remainingMs() === 0) throw this.#loss ?? new LockLostError(`the lock ${quote(this.name)} was released`);
  }

  /** If only a renewal whose answer is unread can have kept the grant, returns the wait for the loop to read it. */
  catchUp(): Promise<void> | undefined {
    const isInDoubt = this.#isRenewing && !this.#ended.isCancelled && elapsed(this.#confirmed) >= this.#validMs;
    return isInDoubt ? afterTurns(TURNS_TO_READ) : undefined;
  }

  /** Tells the holder to stop, and keeps the lock. */
  stop(cause: string): void {
    this.stopped.cancel((this.#loss ??= new LockLostError(`lost the lock ${quote(this.name)}: ${cause}`)));
  }

  /** Tells the holder to stop, if and when it looks. Work that never looks cannot end early, so its result counts. */
  interrupt(cause: string): void {
    this.#interruption = cause;
    if (this.#hasSignal) this.look();
  }

  /** Notes that the holder reads the state of its lease: now, or from now on through a signal. */
  look(throughSignal = false): void {
    this.#hasSignal ||= throughSignal;
    if (this.#interruption === undefined || this.#ended.isCancelled) return;
    const message = `the work under the lock ${quote(this.name)} was told to stop: ${this.#interruption}`;
    this.stopped.cancel((this.#loss ??= new LockLostError(message)));
  }

  /** Lets the grant end with its ttl, unless it is released before. */
  abandon(cause: string): void {
    [this.#isAbandoned, this.#refusal] = [true, cause];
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
    this.#alarm.unref();
  }

  /** Never rejects. Afterwards, `loss` says whether the lock was held until now. */
  release(unused = false): Promise<void> {
    return (this.#release ??= this.#giveBack(unused));
  }

  async #giveBack(unused: boolean): Promise<void> {
    const catchingUp = this.catchUp();
    if (catchingUp) await catchingUp;
    this.remainingMs();
    const wasHeld = !this.#ended.isCancelled;
    this.#endRenewals();
    const answer = await this.#request.release(unused);
    if (wasHeld && answer?.status === 410) {
      if (!answer.repeated) this.stop(`it had ended before its release: ${causeOfLoss(answer)}`);
    } else if (wasHeld && answer?.status !== 204) {
      warn(`the release of the lock ${quote(this.name)} is not confirmed. It ends with its ttl at the latest`);
    }
    // The item comes first, so that the next caller finds it free.
    if (this.#permit) await this.#permit.release();
  }

  #endRenewals(): void {
    this.#alarm.clear();
    this.#ended.cancel(ENDED);
  }

  /** Notes how late the alarm is, and returns the longest block of the event loop since the confirmed call was sent. */
  #measureBlock(): number {
    const { lateMs } = this.#alarm;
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
      blockMs > this.terms.ttlMs / 10 &&
        `the event loop was blocked, or the process was paused, for at least ${blockMs} ms`,
      this.#request.transport.health.trouble || this.#refusal,
    ];
    return `no renewal was confirmed in time: ${causes.filter(Boolean).join(', and ') || 'the server did not answer'}`;
  }

  #tick(): void {
    const blockMs = this.#measureBlock();
    const catchingUp = this.#alarm.lateMs > MARGIN_MS && this.catchUp();
    if (catchingUp) {
      this.#alarm.clear();
      return void catchingUp.then(() => this.#tick());
    }
    const leftMs = this.remainingMs() || this.heldMs();
    if (leftMs === 0) return;
    const intervalMs = renewalIntervalMs(this.terms.ttlMs);
    // Another block may follow, and the answer is read only after it.
    const untilRenewalMs = intervalMs - elapsed(this.#confirmed) - blockMs;
    this.#alarm.set(Math.min(leftMs, untilRenewalMs > 0 ? untilRenewalMs : intervalMs / 4, TICK_MS));
    if (this.#isAbandoned) return;
    if (untilRenewalMs <= 0 && !this.#isRenewing) void this.#renew();
    // Without a waiting call, the next renewal shows a revocation. The server keeps the lock until then.
    const mayPoll = !this.#isPolling && this.#request.transport.waits.free > WAITS_OF_WAITERS;
    if (mayPoll && steady() - this.#granted.steady > TICK_MS - MARGIN_MS) void this.#poll(intervalMs);
  }

  async #renew(): Promise<void> {
    const { transport, path, id } = this.#request;
    this.#isRenewing = true;
    // The next tick repeats a call that has failed.
    const answer = await transport
      .send({
        method: 'POST',
        path: `${path}/renew`,
        secret: id,
        lane: 'renewals',
        answerTimeoutMs: renewalAnswerMs(this.terms.ttlMs),
        failed: 'cannot renew',
        background: true,
        cancel: this.#ended,
      })
      .catch(ignore);
    this.#isRenewing = false;
    if (!answer || this.#showsLoss(answer)) return;
    const validMs = validMsOf(answer, this.terms);
    if (validMs === undefined || serialOf(answer.fields.token) === undefined) {
      this.#refusal = `the server has refused it (${answer.reason})`;
    } else {
      // The same token proves that the grant was held all the time, however late the answer is read.
      [this.#confirmed, this.#validMs, this.#refusal] = [answer.sent, validMs, ''];
      this.#tick();
    }
  }

  /** Waits for a revocation. The release ends this call on the server, so its connection serves the next holder. */
  async #poll(waitMs: number): Promise<void> {
    const { transport, path, id } = this.#request;
    const call = { method: 'GET', path: `${path}?wait=${waitMs / 1000}`, secret: id, waitMs, background: true };
    this.#isPolling = true;
    const answer = await transport.waits.run(undefined, () => transport.attempt(call)).catch(ignore);
    this.#isPolling = false;
    if (answer instanceof Answer) this.#showsLoss(answer);
  }

  /** Returns whether the grant has ended, by this answer or before. */
  #showsLoss(answer: Answer): boolean {
    const token = serialOf(answer.fields.token);
    if (answer.status === 410) this.lose(causeOfLoss(answer));
    else if (answer.status === 200 && token !== undefined && token !== this.token)
      this.lose('the server has ended it, and has granted it anew');
    return this.#ended.isCancelled;
  }
}

function validMsOf({ status, fields }: Answer, { ttlMs }: Terms): number | undefined {
  return status === 200 && typeof fields.valid_seconds === 'number'
    ? Math.min(1000 * fields.valid_seconds, ttlMs - MARGIN_MS)
    : undefined;
}

function causeOfLoss(answer: Answer): string {
  // The server's message asks for a DELETE, which this client sends by itself.
  return answer.code === 'revoked' ? 'an administrator has revoked it' : answer.reason;
}
