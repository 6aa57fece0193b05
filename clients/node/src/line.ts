import { clearTimeout, setTimeout } from './clock';
import { type Cancellation, Limit, ignore, until } from './waiting';

const PLACES = 64;
const FRONT = 4;

/**
 * The waiting requests of a client for one name, so that any number of them need few connections.
 *
 * Up to 64 have a place in the server's queue, and the others wait here. Only the first four keep a call open.
 */
export class Line {
  readonly places = new Limit(PLACES);
  /** Calls that are under way together can arrive in any order, so one request enters at a time. */
  readonly entry = new Limit(1);
  members = 0;
  /** The requests that the server has queued, each with the function that ends its rest. */
  readonly #queued = new Map<object, () => void>();

  get isBlocked(): boolean {
    return this.#queued.size > 0;
  }

  /** Notes that the server has queued a request, and returns whether it can be next. */
  queue(request: object): boolean {
    return [...this.#queued.set(request, ignore).keys()].indexOf(request) < FRONT;
  }

  leave(request: object): void {
    if (this.#queued.delete(request)) this.wakeFront();
  }

  rest(request: object, ms: number, cancel: Cancellation): Promise<void> {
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

  wakeFront(): void {
    for (const wake of [...this.#queued.values()].slice(0, FRONT)) wake();
  }
}
