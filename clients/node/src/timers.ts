// Timers for a process whose event loop can be blocked. An iteration of the loop runs timers, reads sockets, and then runs
// immediates. So after a block, a plain timer fires although the response has arrived.
import { MAX_TIMER_MS, clearImmediate, clearTimeout, setImmediate, setTimeout, steady } from './clock';
import { MARGIN_MS, STEP_MS } from './times';

/** The iterations after which the loop has read what had arrived. */
export const ITERATIONS_TO_READ = 2;
/** Each step of a new connection takes an iteration: the lookup, TCP, TLS, the call and its response. */
export const ITERATIONS_TO_CONNECT = 8;

/** Expires when its time has passed, and the loop has then had some iterations. After a block, it first adds a second. */
export class Timeout {
  #timer?: NodeJS.Timeout;
  #iteration?: NodeJS.Immediate;
  #keepsAlive = true;

  /** @param notAfter the time from which it expires without any allowance. */
  constructor(
    private readonly ms: number,
    private readonly iterations: number,
    private readonly expire: () => void,
    private readonly notAfter = Infinity,
  ) {
    this.restart();
  }

  restart(): void {
    this.clear();
    const ms = Math.max(1, Math.min(this.ms, MAX_TIMER_MS));
    const due = steady() + ms;
    this.#after(ms, () => {
      const isBlocked = this.iterations > 0 && steady() - due > MARGIN_MS && steady() + STEP_MS < this.notAfter;
      if (isBlocked) this.#after(STEP_MS, () => this.#count(this.iterations));
      else this.#count(this.iterations);
    });
  }

  clear(): void {
    clearTimeout(this.#timer);
    if (this.#iteration) clearImmediate(this.#iteration);
  }

  unref(): this {
    this.#keepsAlive = false;
    this.#timer?.unref();
    return this;
  }

  #after(ms: number, then: () => void): void {
    this.#timer = setTimeout(then, ms);
    if (!this.#keepsAlive) this.#timer.unref();
  }

  #count(iterations: number): void {
    if (iterations === 0 || steady() >= this.notAfter) this.expire();
    else this.#iteration = setImmediate(() => this.#count(iterations - 1));
  }
}

export async function afterIterations(iterations: number): Promise<void> {
  for (let iteration = 0; iteration < iterations; iteration++) await new Promise(resolve => setImmediate(resolve));
}

/** Returns the result of a promise, or `undefined` after a `Timeout`. */
export function within<T>(ms: number, promise: Promise<T>, iterations = 0): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const timeout = new Timeout(ms, iterations, () => resolve(undefined));
    void promise.then(resolve, reject).then(() => timeout.clear());
  });
}
