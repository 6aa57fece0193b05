import { type Cancellation, Semaphore, ignore, until } from './cancellation';
import { clearTimeout, setTimeout } from './clock';

const MAX_ENQUEUED = 64;
const HEAD_SIZE = 4;

/**
 * The waiting requests of a client for one name, so that any number of them need few connections.
 *
 * Up to 64 are in the server's queue, and the others wait here. Only the first four keep a call open.
 */
export class WaitQueue {
  readonly slots = new Semaphore(MAX_ENQUEUED);
  /** Calls that are in flight together can arrive in any order, so one request enters at a time. */
  readonly admission = new Semaphore(1);
  size = 0;
  /** The requests that the server has queued, each with the function that wakes it. */
  readonly #queued = new Map<object, () => void>();

  get isBlocked(): boolean {
    return this.#queued.size > 0;
  }

  /** Records that the server has queued a request, and returns whether it can be next. */
  enqueue(request: object): boolean {
    return [...this.#queued.set(request, ignore).keys()].indexOf(request) < HEAD_SIZE;
  }

  leave(request: object): void {
    if (this.#queued.delete(request)) this.wakeHead();
  }

  sleep(request: object, ms: number, cancel: Cancellation): Promise<void> {
    return until(cancel, done => {
      const timer = setTimeout(done, Math.max(1, ms));
      const wake = (): void => {
        clearTimeout(timer);
        done();
      };
      this.#queued.set(request, wake);
      return wake;
    });
  }

  wakeHead(): void {
    for (const wake of [...this.#queued.values()].slice(0, HEAD_SIZE)) wake();
  }
}
