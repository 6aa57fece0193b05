// Timers for a process whose event loop can be blocked. A turn of the loop runs timers, then reads sockets, and then runs
// immediates. So after a block, a plain timer fires although the answer has arrived.
import { MAX_TIMER_MS, clearImmediate, clearTimeout, setImmediate, setTimeout, steady } from './clock';
import { MARGIN_MS, STEP_MS } from './times';

/** The turns after which the loop has read what had arrived. */
export const TURNS_TO_READ = 2;
/** Each step of a new connection takes a turn: the lookup, TCP, TLS, the call and its answer. */
export const TURNS_TO_CONNECT = 8;

/** Expires when its time has passed, and the loop has then had some turns. After a block, it first adds a second. */
export class Timeout {
  #timer?: NodeJS.Timeout;
  #turn?: NodeJS.Immediate;
  #keepsAlive = true;

  /** @param notAfter the time from which it expires without any allowance. */
  constructor(
    private readonly ms: number,
    private readonly turns: number,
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
      const isBlocked = this.turns > 0 && steady() - due > MARGIN_MS && steady() + STEP_MS < this.notAfter;
      if (isBlocked) this.#after(STEP_MS, () => this.#count(this.turns));
      else this.#count(this.turns);
    });
  }

  clear(): void {
    clearTimeout(this.#timer);
    if (this.#turn) clearImmediate(this.#turn);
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

  #count(turns: number): void {
    if (turns === 0 || steady() >= this.notAfter) this.expire();
    else this.#turn = setImmediate(() => this.#count(turns - 1));
  }
}

/** Rings at its time, or first thing after a block. Between a callback of a socket and an immediate, no timer would run. */
export class Alarm {
  static readonly #all = new Set<Alarm>();
  static #lastTurn?: number;
  #timer?: NodeJS.Timeout;
  #due = Infinity;
  #keepsAlive = true;

  constructor(private readonly ring: () => void) {}

  /** Runs in each turn while an alarm is set, before the application's immediates. It never wakes the loop. */
  static readonly #onTurn = (): void => {
    const [before = 0, time] = [Alarm.#lastTurn, steady()];
    Alarm.#lastTurn = undefined;
    if (Alarm.#all.size === 0) return;
    Alarm.#watchTurns(time);
    if (time - before > MARGIN_MS) for (const alarm of [...Alarm.#all]) if (alarm.#due <= time) alarm.ring();
  };

  static #watchTurns(time: number): void {
    if (Alarm.#lastTurn === undefined) setImmediate(Alarm.#onTurn).unref();
    Alarm.#lastTurn ??= time;
  }

  get lateMs(): number {
    return Math.max(0, steady() - this.#due);
  }

  /** `ring` must call this method or `clear`. */
  set(ms: number): void {
    const time = steady();
    clearTimeout(this.#timer);
    this.#due = time + ms;
    this.#timer = setTimeout(this.ring, Math.ceil(ms));
    if (!this.#keepsAlive) this.#timer.unref();
    Alarm.#all.add(this);
    Alarm.#watchTurns(time);
  }

  clear(): void {
    clearTimeout(this.#timer);
    this.#due = Infinity;
    Alarm.#all.delete(this);
  }

  unref(): void {
    this.#keepsAlive = false;
    this.#timer?.unref();
  }
}

export async function afterTurns(turns: number): Promise<void> {
  for (let turn = 0; turn < turns; turn++) await new Promise(resolve => setImmediate(resolve));
}

/** Returns the result of a promise, or `undefined` after a `Timeout`. */
export function within<T>(ms: number, promise: Promise<T>, turns = 0): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const timeout = new Timeout(ms, turns, () => resolve(undefined));
    void promise.then(resolve, reject).then(() => timeout.clear());
  });
}
