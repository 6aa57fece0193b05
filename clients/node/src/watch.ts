// Follows /api/v1/changes (W1 to W3). It asks only when its caller wants the next change, so it needs no queue.
import { isDeepStrictEqual } from 'node:util';
import { textOf } from './answer';
import type { Abortable } from './api';
import * as check from './check';
import type { Context } from './context';
import { AccessDeniedError, ClavigerError } from './errors';
import { quote, warn } from './messages';
import { Store } from './store';
import { Cancellation, sleep } from './waiting';
import type { Watched } from './watched';

const WAIT_MS = 10_000;
const POLL_INTERVAL_MS = 500;
const RETRY_PAUSE_MS = 2000;

export function watch<C>(context: Context, watched: Watched<C>, options: Abortable = {}): AsyncIterableIterator<C> {
  check.options(options, ['signal']);
  context.closing.check();
  return new Watch(context, watched, Cancellation.of(options.signal)).iterator();
}

class Watch<C> {
  readonly #cancel = new Cancellation();
  #position = '0';
  #polled?: C;
  #hasBegun = false;

  constructor(
    private readonly context: Context,
    private readonly watched: Watched<C>,
    private readonly signal: Cancellation | undefined,
  ) {}

  /** A generator alone would not return before the next change. */
  iterator(): AsyncIterableIterator<C> {
    const changes = this.#changes();
    const end = changes.return.bind(changes);
    changes.return = value => {
      this.#cancel.cancel(new Error('the watch has ended'));
      return end(value);
    };
    return changes;
  }

  async *#changes(): AsyncGenerator<C> {
    const unfollow = this.#cancel.follow(this.signal, this.context.closing);
    try {
      for (;;) {
        for (const change of await this.#askPersistently()) {
          this.#cancel.check();
          this.#hasBegun = true;
          yield change;
        }
      }
    } catch (failure) {
      if (this.signal?.isCancelled || !this.#cancel.isCancelled) throw failure;
    } finally {
      unfollow();
    }
  }

  async #askPersistently(): Promise<C[]> {
    for (let hasWarned = false; ; hasWarned = true) {
      try {
        return await this.#ask();
      } catch (failure) {
        this.#cancel.check();
        if (!this.#hasBegun || !isPassing(failure)) throw failure;
        if (!hasWarned) warn(`${failure.message}. The watch goes on trying`);
        await sleep(RETRY_PAUSE_MS, this.#cancel);
      }
    }
  }

  async #ask(): Promise<C[]> {
    const { of, name, isPrefix } = this.watched;
    const failed = `cannot watch the ${of} ${quote(name)}`;
    const waitMs = this.#position === '0' ? 0 : WAIT_MS;
    const selection = `of=${of}&${isPrefix ? 'prefix' : 'name'}=${encodeURIComponent(name)}`;
    const path = `changes?${selection}&after=${encodeURIComponent(this.#position)}&wait=${waitMs / 1000}`;
    const lane = waitMs ? 'watches' : 'records';
    const answer = await this.context.transport.send({
      method: 'GET',
      path,
      waitMs,
      lane,
      failed,
      cancel: this.#cancel,
    });
    if (answer.status === 404) return this.#poll();
    const { position, snapshot, changes } = answer.fields;
    const items = answer.objects(textOf(position) && (snapshot ?? changes), failed);
    [this.#position, this.#polled] = [textOf(position), undefined];
    return snapshot ? [this.watched.snapshot(items)] : items.flatMap(item => this.watched.change(item) ?? []);
  }

  /** Serves a server without watches: each difference gives a snapshot. */
  async #poll(): Promise<C[]> {
    if (this.#polled) await sleep(POLL_INTERVAL_MS, this.#cancel);
    const items = await this.watched.read(new Store(this.context.transport, 'records', this.#cancel));
    const before = this.#polled;
    [this.#position, this.#polled] = ['0', this.watched.snapshot(items)];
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
