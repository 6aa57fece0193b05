import { Answer, NOTHING } from './answer';
import { steady } from './clock';
import { Connections, type Message, type NoAnswer } from './connections';
import { UnavailableError } from './errors';
import type { Settings } from './settings';
import type { Server } from './url';
import { type Cancellation, Limit, sleep } from './waiting';

/** The time after which a call moves on to the next server. Except in a burst, a server answers within 3 s. */
export const ANSWER_TIMEOUT_MS = 4000;
/** The time by which a call may exceed its deadline, so that each server gets its turn. */
const GRACE_MS = 3000;
const MAX_ANSWER_TIMEOUT_MS = 30_000;
const MAX_PAUSE_MS = 250;
const TRY_AGAIN = [408, 502, 503, 504];

export interface Call extends Message {
  /** The beginning of an error's message. */
  readonly failed: string;
  /** The end of that message if the call may have changed something. */
  readonly perhaps?: string;
  readonly lane: keyof Transport['lanes'];
  /** When the caller began to wait, if that was before this call. */
  readonly since?: number;
  /** When the repetitions end, if that is before the timeouts of the client. */
  readonly deadline?: number;
  readonly answerTimeoutMs?: number;
  readonly cancel?: Cancellation;
  /** Gets the result of each copy that is sent. A cancellation then does not break off that copy. */
  readonly observe?: (result: Promise<Answer | NoAnswer>) => void;
}

/** Repeats a call until a server answers, and stays with that server. Every call of the API may be repeated. */
export class Transport {
  /** Each kind of call has its own limit of connections, so waiters cannot starve a holder. */
  readonly lanes = {
    requests: new Limit(8),
    waits: new Limit(32),
    renewals: new Limit(8),
    revocations: new Limit(16),
    releases: new Limit(8),
    records: new Limit(8),
    jobs: new Limit(4),
    watches: new Limit(Infinity),
  };
  readonly connections: Connections;
  readonly #settings: Settings;
  /** The failures since the last answer. */
  readonly #failures = new Map<Server, NoAnswer>();
  #outage?: { began: number; latest: number };
  #current = 0;
  #hasAnswered = false;

  constructor(settings: Settings) {
    this.#settings = settings;
    this.connections = new Connections(settings);
  }

  /** Why the latest calls have failed, or an empty text. */
  get trouble(): string {
    return describe(this.#failures);
  }

  /** Returns whether every server has failed, the last one after a time. */
  isDown(since: number): boolean {
    return this.#outage !== undefined && this.#outage.latest >= since;
  }

  unavailable(failed: string, perhaps?: string, trouble = this.trouble): UnavailableError {
    return new UnavailableError(`${failed}: ${trouble}. ${perhaps ?? NOTHING}`, {
      maybeApplied: perhaps !== undefined,
    });
  }

  async send(call: Call): Promise<Answer> {
    const { servers, connectTimeoutMs, reconnectTimeoutMs } = this.#settings;
    const since = call.since ?? steady();
    const failures = new Map<Server, NoAnswer>();
    let timeoutMs = call.answerTimeoutMs ?? ANSWER_TIMEOUT_MS;
    let firstSent = Infinity;
    let repeated = false;
    // Time in a queue of this process counts only during an outage.
    const leftMs = (): number => {
      const began = Math.min(firstSent, Math.max(since, this.#outage?.began ?? steady()));
      return (
        Math.min(call.deadline ?? Infinity, began + (this.#hasAnswered ? reconnectTimeoutMs : connectTimeoutMs)) -
        steady()
      );
    };
    for (let tries = 1; ; tries++) {
      const answer = await this.lanes[call.lane].run(call.cancel, async () => {
        call.cancel?.check();
        const isLasting = failures.size === servers.length && [...failures.values()].every(each => each.lasting);
        const left = leftMs();
        if (
          isLasting ||
          (left <= 0 && (tries > servers.length || this.isDown(since) || (repeated && left < -GRACE_MS)))
        ) {
          throw this.unavailable(
            call.failed,
            repeated ? call.perhaps : undefined,
            describe(new Map([...this.#failures, ...failures])),
          );
        }
        firstSent = Math.min(firstSent, steady());
        const server = servers[this.#current] as Server;
        const result = await this.#exchange(
          server,
          call,
          Math.min(timeoutMs, Math.ceil(Math.max(left, GRACE_MS / servers.length))),
        );
        if (result instanceof Answer) return result;
        failures.set(server, result);
        repeated ||= result.sent;
        return undefined;
      });
      if (answer) {
        answer.repeated = repeated;
        return answer;
      }
      if (tries % servers.length === 0) {
        // The servers may only be slow (L10).
        if ([...failures.values()].some(each => each.timedOut))
          timeoutMs = Math.min(2 * timeoutMs, MAX_ANSWER_TIMEOUT_MS);
        const pauseMs = Math.min(10 * 2 ** (tries / servers.length), MAX_PAUSE_MS) * (1 - Math.random() / 2);
        await sleep(Math.min(pauseMs, leftMs()), call.cancel, call.background);
      }
    }
  }

  async #exchange(server: Server, call: Call, timeoutMs: number): Promise<Answer | NoAnswer> {
    const { servers } = this.#settings;
    const exchange = this.connections.exchange(server, call, timeoutMs, call.observe ? undefined : call.cancel);
    call.observe?.(exchange);
    const result = await exchange;
    if (result instanceof Answer && !TRY_AGAIN.includes(result.status)) {
      this.#hasAnswered = true;
      this.#outage = undefined;
      if (this.#failures.size) this.#failures.clear();
      return result;
    }
    const failure = result instanceof Answer ? { reason: result.reason, sent: true } : result;
    if (servers[this.#current] === server) this.#current = (this.#current + 1) % servers.length;
    if (this.#failures.set(server, failure).size === servers.length) {
      this.#outage = { began: this.#outage?.began ?? steady(), latest: steady() };
    }
    return failure;
  }
}

function describe(failures: Map<Server, NoAnswer>): string {
  const reasons = [...failures].map(([server, { reason }]) => `${server.name}: ${reason}`).join('; ');
  return reasons && `no server is available (${reasons})`;
}
