import { type Answer, serialOf } from './answer';
import { type Instant, clearTimeout, elapsed, now, setTimeout, steady } from './clock';
import type { Context } from './context';
import { LockLostError, UnavailableError } from './errors';
import { quote, warn } from './messages';
import { Request } from './request';
import type { Terms } from './terms';
import { ANSWER_TIMEOUT_MS, type Call } from './transport';
import { Cancellation } from './waiting';

const MAX_RENEWAL_INTERVAL_MS = 20_000;
/** A lock that is released within this time needs no second connection. */
const FIRST_CHECK_MS = 50;
/** Timers stand still while a machine is suspended, so the wall clock is read at least this often. */
const CHECK_INTERVAL_MS = 500;
/** A timer can be this late, and still tell the holder before the server ends the lease. */
const MARGIN_MS = 100;
const ENDED = new Error('the grant has ended');

/** Keeps a grant: renews it, watches for its revocation, and announces its loss. It never acquires anew (H4). */
export class Grant {
  readonly name: string;
  readonly token: bigint;
  /** Is cancelled with a LockLostError when the work must stop. After a time limit, the grant is still held (O10). */
  readonly stopped = new Cancellation();
  /** Is cancelled when the renewals end. */
  readonly #ended = new Cancellation();
  readonly #request: Request;
  readonly #granted = now();
  readonly #calls = new Set<Call['lane']>();
  #confirmed: Instant;
  #validMs: number;
  #timer: NodeJS.Timeout;
  #refusal = '';
  #loss?: LockLostError;
  #permit?: Grant;
  #release?: Promise<void>;

  static acquire(context: Context, terms: Terms): Promise<Grant> {
    const request = new Request(context, terms);
    return request.acquire(answer => new Grant(request, answer));
  }

  private constructor(request: Request, answer: Answer) {
    const token = serialOf(answer.fields.token);
    const validMs = validMsOf(answer, request.terms);
    if (token === undefined || validMs === undefined || answer.fields.state !== 'held')
      throw answer.refusal(request.failed);
    const leftMs = validMs - elapsed(answer.sent);
    if (leftMs <= 0)
      throw new UnavailableError(
        `${request.failed}: the grant arrived after its ttl, and is given back. Use a longer ttlMs`,
      );
    this.name = request.terms.name;
    this.token = token;
    this.#request = request;
    this.#confirmed = answer.sent;
    this.#validMs = validMs;
    this.#timer = setTimeout(() => this.#tick(), Math.min(FIRST_CHECK_MS, leftMs));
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
    if (leftMs > 0) return leftMs;
    if (steady() - this.#confirmed.steady < this.#validMs - MARGIN_MS) {
      this.lose('the wall clock has jumped past its ttl. The machine was suspended, or its clock was set');
    } else {
      const trouble = this.#request.context.transport.trouble || this.#refusal;
      this.lose(
        `no renewal was confirmed in time: ${trouble || 'the event loop was blocked, or the server did not answer'}`,
      );
    }
    return 0;
  }

  /** Returns how long the holder may work. */
  remainingMs(): number {
    const { atMostMs } = this.#request.terms;
    const heldMs = this.heldMs();
    const allowedMs = atMostMs ? atMostMs - elapsed(this.#granted) : Infinity;
    if (heldMs > 0 && allowedMs <= 0)
      this.stop(`its work has exceeded atMostMs of ${atMostMs}. It stays taken until it is released`);
    return this.#loss || heldMs === 0 ? 0 : Math.min(heldMs, allowedMs);
  }

  check(): void {
    if (this.remainingMs() === 0) throw this.#loss ?? new LockLostError(`the lock ${quote(this.name)} was released`);
  }

  /** Tells the holder to stop, and keeps the lock. */
  stop(cause: string): void {
    this.stopped.cancel((this.#loss ??= new LockLostError(`lost the lock ${quote(this.name)}: ${cause}`)));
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

  /** Never rejects. Afterwards, `loss` says whether the lock was held until now. */
  release(unused = false): Promise<void> {
    this.remainingMs();
    return (this.#release ??= this.#giveBack(unused));
  }

  async #giveBack(unused: boolean): Promise<void> {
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
    clearTimeout(this.#timer);
    this.#ended.cancel(ENDED);
  }

  #tick(): void {
    const leftMs = this.remainingMs() || this.heldMs();
    if (leftMs === 0) return;
    const { terms, context } = this.#request;
    const intervalMs = Math.min(Math.round(terms.ttlMs / 3), MAX_RENEWAL_INTERVAL_MS);
    const untilRenewalMs = intervalMs - elapsed(this.#confirmed);
    const keepsAlive = this.#timer.hasRef();
    const pauseMs = Math.min(leftMs, untilRenewalMs > 0 ? untilRenewalMs : intervalMs / 4, CHECK_INTERVAL_MS);
    this.#timer = setTimeout(() => this.#tick(), Math.ceil(pauseMs));
    if (!keepsAlive) this.unref();
    if (untilRenewalMs <= 0) void this.#ask('renewals', 'POST', '/renew', 0);
    // Without room in the lane, the next renewal shows a revocation. The server keeps the lock until then.
    if (context.transport.lanes.revocations.hasRoom)
      void this.#ask('revocations', 'GET', `?wait=${intervalMs / 1000}`, intervalMs);
  }

  async #ask(lane: Call['lane'], method: string, suffix: string, waitMs: number): Promise<void> {
    if (this.#calls.has(lane)) return;
    const { context, terms, path, id } = this.#request;
    const answerTimeoutMs = Math.min(ANSWER_TIMEOUT_MS, terms.ttlMs / 6);
    const call = { method, path: path + suffix, secret: id, lane, waitMs, answerTimeoutMs, failed: 'cannot renew' };
    this.#calls.add(lane);
    // The next tick repeats a call that has failed.
    const answer = await context.transport
      .send({ ...call, background: true, cancel: this.#ended })
      .catch(() => undefined);
    this.#calls.delete(lane);
    if (!answer || this.heldMs() === 0) return;
    const token = serialOf(answer.fields.token);
    const validMs = validMsOf(answer, terms);
    if (answer.status === 410) {
      this.lose(causeOfLoss(answer));
    } else if (answer.status === 200 && token !== undefined && token !== this.token) {
      this.lose('the server has ended it, and has granted it anew');
    } else if (lane === 'renewals' && validMs !== undefined && token === this.token) {
      [this.#confirmed, this.#validMs, this.#refusal] = [answer.sent, validMs, ''];
    } else if (lane === 'renewals') {
      this.#refusal = `the server has refused it (${answer.reason})`;
    }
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
