// The two ways in which an application holds a grant: for the time of a function, or until it releases a handle.
import type { Lease, Work } from './api';
import * as check from './check';
import type { Context } from './context';
import { LockBusyError, LockLostError } from './errors';
import type { Grant } from './grant';
import { quote, warn } from './messages';

const CLOSED = 'the client was closed';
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
    return this.#grant.remainingMs();
  }

  check(): void {
    this.#grant.check();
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

/** Holds a grant until the work has settled. */
export async function hold<L, T>(context: Context, grant: Grant, lease: L, work: Work<L, T>): Promise<T> {
  const remove = context.closing.listen(() => grant.stop(CLOSED));
  let result: T;
  try {
    grant.check();
    result = check.finished(await work(lease));
  } catch (failure) {
    remove();
    await grant.release();
    throw failureOf(grant, failure);
  }
  remove();
  await grant.release();
  grant.stopped.check();
  return result;
}

/** Leaves the release to the application. A program that forgets it must not hang with its lock. */
export function handOut<L extends Lease>(context: Context, grant: Grant, lease: L): L {
  const removers = [context.closing.listen(() => grant.stop(CLOSED)), context.closed.listen(() => grant.lose(CLOSED))];
  if (handedOut.size === 0) process.on('beforeExit', releaseForgotten);
  handedOut.set(grant, forgetter(grant, removers));
  dropped.register(lease, grant, grant);
  grant.unref();
  return lease;
}

function forgetter(grant: Grant, removers: (() => void)[]): () => void {
  return () => {
    removers.forEach(remove => remove());
    dropped.unregister(grant);
    handedOut.delete(grant);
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
