// The two ways in which an application holds a grant: for the time of a function, or until it releases a handle.
import type { Lease, Work } from './api';
import * as check from './check';
import type { Context } from './context';
import { LockBusyError, LockLostError } from './errors';
import { Grant } from './grant';
import { quote, warn, warnOnce } from './messages';
import { type Holding, isAwaitedBy } from './running';
import type { Terms } from './terms';
import { within } from './timers';
import { TICK_MS } from './times';

const ADVICE = "Use withLock or 'await using'";

/** The grants that the application must release, each with a function that forgets it. */
const handedOut = new Map<Grant, () => void>();
/** Work may go on without its lease, so a dropped one is only reported. */
const dropped = new FinalizationRegistry<Grant>(grant => {
  if (grant.heldMs() > 0) warn(`the lock ${quote(grant.name)} stays taken, but nothing refers to its lease. ${ADVICE}`);
});

export class Handle implements Lease {
  readonly name: string;
  readonly token: bigint;
  readonly #grant: Grant;
  #signal?: AbortSignal;
  #hasReported = false;

  constructor(grant: Grant) {
    this.name = grant.name;
    this.token = grant.token;
    this.#grant = grant;
  }

  get signal(): AbortSignal {
    return (this.#signal ??= signalOf(this.#grant));
  }

  get valid(): boolean {
    return this.remainingMs > 0;
  }

  get remainingMs(): number {
    this.#grant.look();
    return this.#grant.remainingMs();
  }

  check(): void {
    this.#grant.look();
    this.#grant.check();
  }

  /** Unlike `check`, this lets work that was not told to stop finish during a shutdown. */
  static checkGuard(guard: object): void {
    if (#grant in guard) guard.#grant.check();
  }

  async release(): Promise<void> {
    handedOut.get(this.#grant)?.();
    await this.#grant.release();
    const loss = this.#hasReported ? undefined : this.#grant.loss;
    this.#hasReported = true;
    if (loss) throw loss;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Returns a `guard` for another process. */
  toJSON(): object {
    return { ...this, token: String(this.token) };
  }
}

/** No timer runs while the event loop is blocked, so this signal reads the clock whenever it is asked. */
function signalOf(grant: Grant): AbortSignal {
  const controller = new AbortController();
  grant.look(true);
  grant.stopped.listen(reason => controller.abort(reason));
  for (const name of ['aborted', 'reason', 'throwIfAborted']) {
    Object.defineProperty(controller.signal, name, {
      get(this: AbortSignal): unknown {
        grant.remainingMs();
        return Reflect.get(Object.getPrototypeOf(this) as object, name, this);
      },
    });
  }
  return controller.signal;
}

/** Returns the error of work that has failed. A loss comes first, because it is the usual cause. */
export function failureOf({ loss }: Grant, failure: unknown): unknown {
  return loss && loss !== failure ? new LockLostError(loss.message, { cause: failure }) : failure;
}

/** Waits for a grant, and warns if the request is nested in work that excludes it. */
export function take(context: Context, terms: Terms): Promise<Grant> {
  const taking = Grant.acquire(context, terms);
  const holdings = terms.timeoutMs > 0 && context.running.excluding(terms);
  return holdings ? warnIfNested(terms.name, holdings, taking) : taking;
}

async function warnIfNested(name: string, holdings: Holding[], taking: Promise<Grant>): Promise<Grant> {
  const grant = await within(TICK_MS, taking).catch(() => undefined);
  if (!grant && isAwaitedBy(holdings)) {
    warnOnce(
      `the work under the lock ${quote(name)} waits for the same lock, so it waits for itself.` +
        ' Locks are not reentrant. Pass the lease to the inner function instead',
    );
  }
  return grant ?? taking;
}

/** Holds a grant until the work has settled. */
export async function hold<L, T>(context: Context, grant: Grant, lease: L, work: Work<L, T>): Promise<T> {
  let result: T;
  try {
    context.closed.check();
    grant.check();
  } catch (failure) {
    await grant.release(true);
    throw failure;
  }
  try {
    result = check.finished(await context.running.run(grant, 'work', () => work(lease)));
  } catch (failure) {
    await grant.release();
    throw failureOf(grant, failure);
  }
  await grant.release();
  grant.stopped.check();
  return result;
}

/** Leaves the release to the application. A program that forgets it must not hang with its lock. */
export function handOut<L extends Lease>(context: Context, grant: Grant, lease: L): L {
  if (context.closed.isCancelled) void grant.release(true);
  context.closed.check();
  const holding = { grant, kind: 'lease' } as const;
  context.running.add(holding);
  if (handedOut.size === 0) process.on('beforeExit', releaseForgotten);
  handedOut.set(grant, forgetter(context, holding));
  dropped.register(lease, grant, grant);
  grant.unref();
  return lease;
}

/** A closure of `handOut` would keep the lease from being collected. */
function forgetter({ running }: Context, holding: Holding): () => void {
  return () => {
    running.remove(holding);
    dropped.unregister(holding.grant);
    handedOut.delete(holding.grant);
    if (handedOut.size === 0) process.off('beforeExit', releaseForgotten);
  };
}

function releaseForgotten(): void {
  for (const [grant, forget] of [...handedOut]) {
    if (!grant.loss)
      warn(`the lock ${quote(grant.name)} is released, because the process has nothing left to do. ${ADVICE}`);
    forget();
    grant.stop('the process has nothing left to do');
    void grant.release();
  }
}

export function unlessBusy(failure: unknown): undefined {
  if (failure instanceof LockBusyError) return undefined;
  throw failure;
}
