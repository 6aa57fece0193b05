// Follows /api/v1/changes (W1 to W3). It asks only when its caller wants the next change, so it needs no queue.
import { isDeepStrictEqual } from 'node:util';
import { Answer, textOf } from './answer';
import type { Abortable, Watch } from './api';
import * as check from './check';
import { steady } from './clock';
import type { NoAnswer } from './connections';
import type { Context } from './context';
import { AccessDeniedError, ClavigerError } from './errors';
import { Growth } from './growth';
import { quote, warn } from './messages';
import { Store } from './store';
import { ANSWER_MS, CONNECT_MS, STEP_MS, TICK_MS, WATCH_POLL_MS } from './times';
import { longer, pauseMs } from './transport';
import { Cancellation, sleep } from './waiting';
import type { Watched } from './watched';

/** Asks for each value in Base64 only. */
const HEADERS = { prefer: 'return=minimal' };

export function watch<C>(context: Context, watched: Watched<C>, options: Abortable = {}): Watch<C> {
  check.options(options, ['signal']);
  context.closing.check();
  return new Follower(context, watched, Cancellation.of(options.signal)).iterator();
}

interface Failure extends NoAnswer {
  /** Whether the reason is a whole message, which names the watch. */
  readonly namesWatch?: boolean;
}

class Follower<C> {
  readonly #cancel = new Cancellation();
  readonly #growth: Growth;
  readonly #failed: string;
  #position = '0';
  #polled?: C;
  #hasBegun = false;
  /** Is true at the start and after a failure, until the caller has all that the server had. */
  #isBehind = true;
  #hasMore = false;
  #isPartial = false;
  /** Since when the caller has not asked for the next change. */
  #leftAt?: number;
  /** A full server refuses waiting calls and answers the others, so only an answer to a waiting call ends that trouble. */
  #trouble?: { readonly since: number; failures: number; hasWarned: boolean; refusesWaits: boolean };

  constructor(
    private readonly context: Context,
    private readonly watched: Watched<C>,
    private readonly signal: Cancellation | undefined,
  ) {
    this.#growth = new Growth(watched.name);
    this.#failed = `cannot watch the ${watched.of} ${quote(watched.name)}`;
  }

  iterator(): Watch<C> {
    const changes = this.#changes();
    const end = changes.return.bind(changes);
    // A generator alone would not return before the next change.
    changes.return = value => {
      this.#cancel.cancel(new Error('the watch has ended'));
      return end(value);
    };
    return Object.defineProperties<AsyncIterableIterator<C>>(changes, {
      isCurrent: { get: () => !this.#isBehind && !this.#cancel.isCancelled && !this.#isLeft },
      isPartial: { get: () => this.#isPartial },
    }) as Watch<C>;
  }

  get #isLeft(): boolean {
    return this.#leftAt !== undefined && steady() - this.#leftAt > WATCH_POLL_MS;
  }

  async *#changes(): AsyncGenerator<C> {
    const unfollow = this.#cancel.follow(this.signal, this.context.closing);
    try {
      for (;;) {
        const changes = await this.#askPersistently();
        let mayCatchUp = !this.#hasMore;
        if (changes.length === 0 && mayCatchUp) this.#isBehind = false;
        for (const [index, change] of changes.entries()) {
          this.#cancel.check();
          if (index === changes.length - 1 && mayCatchUp) this.#isBehind = false;
          [this.#hasBegun, this.#leftAt] = [true, steady()];
          yield change;
          if (this.#isLeft) [this.#isBehind, mayCatchUp] = [true, false];
          this.#leftAt = undefined;
        }
      }
    } catch (failure) {
      if (this.signal?.isCancelled || !this.#cancel.isCancelled) throw failure;
    } finally {
      this.#isBehind = true;
      unfollow();
    }
  }

  /** Before the first snapshot, an outage ends the watch like any call. A busy server never does. */
  async #askPersistently(): Promise<C[]> {
    const { transport } = this.context;
    const { health } = transport;
    const asked = steady();
    let timeoutMs = ANSWER_MS;
    for (;;) {
      const waitMs = this.#isBehind || this.#position === '0' ? 0 : WATCH_POLL_MS;
      const result = await this.#ask(waitMs, timeoutMs).catch((failure: unknown) => this.#tolerate(failure));
      if (Array.isArray(result)) {
        if (waitMs > 0 || !this.#trouble?.refusesWaits) this.#trouble = undefined;
        return result;
      }
      this.#isBehind = true;
      const trouble = (this.#trouble ??= { since: steady(), failures: 0, hasWarned: false, refusesWaits: false });
      const failures = ++trouble.failures;
      if (waitMs > 0) trouble.refusesWaits = result.busy === true;
      if (result.timedOut) timeoutMs = longer(timeoutMs);
      const isDown = health.isDown(asked) && steady() - Math.max(asked, health.downSince ?? 0) >= transport.limitMs;
      if (!this.#hasBegun && !result.busy && (isDown || health.isLasting)) throw transport.unavailable(this.#failed);
      // A watch that has not begun reports an outage by its failure.
      const warns = !trouble.hasWarned && (this.#hasBegun || result.busy || !health.isDown(asked));
      if (warns && steady() - trouble.since >= Math.min(CONNECT_MS, transport.limitMs)) {
        const cause = result.namesWatch ? result.reason : `${this.#failed}: ${health.trouble || result.reason}`;
        warn(`${cause}. The watch goes on trying`);
        trouble.hasWarned = true;
      }
      await sleep(pauseMs(result.busy ? failures + 2 : failures, STEP_MS), this.#cancel);
    }
  }

  /** Throws an error again, unless a later call may succeed. */
  #tolerate(failure: unknown): Failure {
    this.#cancel.check();
    if (!this.#hasBegun || !isPassing(failure)) throw failure;
    return { reason: failure.message, sent: true };
  }

  async #ask(waitMs: number, timeoutMs: number): Promise<C[] | Failure> {
    const { of, name, isPrefix } = this.watched;
    const selection = `of=${of}&${isPrefix ? 'prefix' : 'name'}=${encodeURIComponent(name)}`;
    const path = `changes?${selection}&after=${encodeURIComponent(this.#position)}&wait=${waitMs / 1000}`;
    // A cancellation closes the connection, which gives the watch's place on the server back.
    const call = { method: 'GET', path, headers: HEADERS, waitMs, cancel: this.#cancel };
    const answer = await this.context.transport.attempt(call, timeoutMs);
    if (!(answer instanceof Answer)) return answer;
    if (answer.status === 404) return this.#poll();
    const { position, snapshot, changes, more, partial } = answer.fields;
    const list = textOf(position) && (snapshot ?? changes);
    if (!answer.hasList(list)) return { ...this.#tolerate(answer.refusal(this.#failed)), namesWatch: true };
    const items = answer.objects(list, this.#failed);
    [this.#position, this.#polled] = [textOf(position), undefined];
    [this.#hasMore, this.#isPartial] = [more === true, partial === true];
    if (snapshot) this.#growth.reset();
    if (isPrefix) for (const item of items) this.#growth.note(...this.watched.entry(item));
    return snapshot ? [this.watched.snapshot(items)] : items.flatMap(item => this.watched.change(item) ?? []);
  }

  /** Serves a server without watches: each difference gives a snapshot. */
  async #poll(): Promise<C[]> {
    if (this.#polled) await sleep(TICK_MS, this.#cancel);
    const items = await this.watched.read(new Store(this.context.transport, 'requests', this.#cancel, ANSWER_MS));
    const before = this.#polled;
    [this.#position, this.#polled, this.#hasMore] = ['0', this.watched.snapshot(items), false];
    // The caller gets a copy, which it may change.
    return isDeepStrictEqual(before, this.#polled) ? [] : [this.watched.snapshot(items)];
  }
}

/** An error without a code comes from the network or from a proxy. */
function isPassing(failure: unknown): failure is ClavigerError {
  return (
    failure instanceof ClavigerError &&
    !(failure instanceof AccessDeniedError) &&
    ['', 'limit_reached'].includes(failure.code)
  );
}
