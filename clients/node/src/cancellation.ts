// Ways to wait that can be cancelled.
import { clearTimeout, setTimeout } from './clock';

export function ignore(): void {}

/** A cancellation token. Unlike an AbortSignal, it is cheap, and takes any number of listeners without a warning. */
export class Cancellation {
  static readonly #bySignal = new WeakMap<AbortSignal, Cancellation>();
  readonly #listeners = new Set<(reason: Error) => void>();
  #end?: { reason: Error };

  static of(signal: AbortSignal | undefined): Cancellation | undefined {
    if (signal && !this.#bySignal.has(signal)) this.#bySignal.set(signal, new SignalCancellation(signal));
    return signal && this.#bySignal.get(signal);
  }

  get isCancelled(): boolean {
    return this.#end !== undefined;
  }

  protected get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  check(): void {
    if (this.#end) throw this.#end.reason;
  }

  cancel(reason: Error): void {
    if (this.#end) return;
    this.#end = { reason };
    for (const listener of this.#listeners) listener(reason);
    this.#listeners.clear();
  }

  /** Returns a function that removes the listener. After the cancellation, the listener is called at once. */
  listen(listener: (reason: Error) => void): () => void {
    if (this.#end) listener(this.#end.reason);
    else this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Cancels this operation with each of the others, until the returned function is called. */
  follow(...others: (Cancellation | undefined)[]): () => void {
    const removers = others.map(other => other?.listen(reason => this.cancel(reason)));
    return () => removers.forEach(remove => remove?.());
  }
}

/** Listens to a signal only during a wait, because Node never collects an `AbortSignal.any` that has a listener. */
class SignalCancellation extends Cancellation {
  constructor(private readonly signal: AbortSignal) {
    super();
  }

  readonly #read = (): void => {
    if (this.signal.aborted) this.cancel(this.signal.reason as Error);
  };

  override get isCancelled(): boolean {
    this.#read();
    return super.isCancelled;
  }

  override check(): void {
    this.#read();
    super.check();
  }

  override listen(listener: (reason: Error) => void): () => void {
    if (!this.isCancelled && !this.hasListeners) this.signal.addEventListener('abort', this.#read, { once: true });
    const remove = super.listen(listener);
    return () => {
      remove();
      if (!this.hasListeners) this.signal.removeEventListener('abort', this.#read);
    };
  }
}

/** Waits until `start` calls back, which it must do later. It returns a function that undoes it. */
export function until<T = void>(
  cancel: Cancellation | undefined,
  start: (done: (value: T) => void) => () => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    cancel?.check();
    const undo = start(value => {
      remove?.();
      resolve(value);
    });
    const remove = cancel?.listen(reason => {
      reject(reason);
      undo();
    });
  });
}

/** A wait in the background does not keep the process alive. */
export function sleep(ms: number, cancel?: Cancellation, background = false): Promise<void> {
  return until(cancel, done => {
    const timer = setTimeout(done, Math.max(1, ms));
    if (background) timer.unref();
    return () => clearTimeout(timer);
  });
}

/** A fair semaphore within the process. */
export class Semaphore {
  readonly #waiting = new Set<() => void>();
  readonly #permits: () => number;
  #running = 0;

  /** @param permits a function if their number can change. That does not affect work that has begun. */
  constructor(permits: number | (() => number)) {
    this.#permits = typeof permits === 'number' ? () => permits : permits;
  }

  get free(): number {
    return this.#permits() - this.#running;
  }

  async run<T>(cancel: Cancellation | undefined, work: () => Promise<T>): Promise<T> {
    if (this.free > 0 && this.#waiting.size === 0) {
      this.#running++;
    } else {
      await until(cancel, done => {
        this.#waiting.add(done);
        return () => this.#waiting.delete(done);
      });
    }
    try {
      return await work();
    } finally {
      this.#running--;
      for (const next of this.#waiting) {
        if (this.free <= 0) break;
        this.#waiting.delete(next);
        this.#running++;
        next();
      }
    }
  }
}
