import { type Instant, STEADY_ORIGIN, elapsed } from './clock';

const [STEADY, WALL, VALID_MS, ENDED] = [0, 1, 2, 3];
export const VALIDITY_CELLS = 4;

/**
 * How long a grant is certainly held. It lives in shared memory, so the application sees the renewals of the worker
 * thread while its event loop is blocked.
 *
 * It needs no lock. A writer stores the duration before the times, and a reader loads it after them, so a mix of two
 * confirmations never ends later than both of them.
 */
export class Validity {
  readonly #cells: BigInt64Array;

  constructor(cells: BigInt64Array) {
    this.#cells = cells;
  }

  /** The time since the latest confirmed call was sent. */
  get ageMs(): number {
    return elapsed(this.confirmed);
  }

  get confirmed(): Instant {
    return { steady: this.#load(STEADY) - STEADY_ORIGIN, wall: this.#load(WALL) };
  }

  get validMs(): number {
    return this.#load(VALID_MS);
  }

  get leftMs(): number {
    const { ageMs } = this;
    return this.validMs - ageMs;
  }

  get hasEnded(): boolean {
    return this.#load(ENDED) !== 0;
  }

  /** Ignores a response that is read after that of a later call. */
  confirm(sent: Instant, validMs: number): void {
    if (sent.steady < this.confirmed.steady) return;
    this.#store(VALID_MS, validMs);
    this.#store(STEADY, sent.steady + STEADY_ORIGIN);
    this.#store(WALL, sent.wall);
  }

  /** Ends the renewals in both threads. */
  end(): void {
    this.#store(ENDED, 1);
  }

  #load(cell: number): number {
    return Number(Atomics.load(this.#cells, cell));
  }

  #store(cell: number, value: number): void {
    Atomics.store(this.#cells, cell, BigInt(Math.floor(value)));
  }
}
