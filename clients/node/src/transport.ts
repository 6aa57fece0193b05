import { Answer, NOTHING } from './answer';
import { steady } from './clock';
import { Connections, type Message, type NoAnswer } from './connections';
import { UnavailableError } from './errors';
import { Health, describe } from './health';
import type { Credentials, Settings } from './settings';
import { ANSWER_MS, CONNECT_MS, GRACE_MS, PAUSE_MS, RECONNECT_MS } from './times';
import type { Server } from './url';
import { type Cancellation, Limit, sleep } from './waiting';

const TRY_AGAIN = [408, 502, 503, 504];

export interface Copy extends Message {
  readonly cancel?: Cancellation;
  /** Gets the result of each copy that is sent. A cancellation then does not break off that copy. */
  readonly observe?: (result: Promise<Answer | NoAnswer>) => void;
}

export interface Call extends Copy {
  /** The beginning of an error's message. */
  readonly failed: string;
  /** The end of that message if the call may have changed something. */
  readonly perhaps?: string;
  readonly lane: Lane;
  /** When the caller began to wait, if that was before this call. */
  readonly since?: number;
  /** When the repetitions end, if that is before the timeouts of the client. */
  readonly deadline?: number;
  readonly answerTimeoutMs?: number;
}

export type Lane = 'requests' | 'renewals' | 'endings';

/**
 * Brings calls to a server that answers, and stays with that server. Every call of the API may be repeated.
 *
 * There are four kinds of connections, so that neither new work nor waiters can starve a holder (L6). `send` queues a short
 * call in one of three lanes, and repeats it. `attempt` sends one copy of a waiting call, whose caller knows what to ask next.
 */
export class Transport {
  readonly #lanes: Record<Lane, Limit> = {
    /** Requests for locks, and the application's records. */
    requests: new Limit(12),
    renewals: new Limit(8),
    /** Releases, and the records that a job needs under its lock. With fewer than `requests`, held locks would pile up. */
    endings: new Limit(16),
  };
  /** The waiting calls of waiters and holders. Nothing queues for them, and each watch has one more. */
  readonly waits = new Limit(48);
  readonly health: Health;
  readonly connections: Connections;
  #credentials: Credentials;

  constructor(readonly settings: Settings) {
    this.#credentials = settings.readCredentials();
    this.health = new Health(settings.servers);
    this.connections = new Connections(this.#credentials.tls !== undefined);
  }

  /** The limit for the repetitions of a call, if the application has set the one that applies now. */
  get ownLimitMs(): number | undefined {
    return this.health.hasAnswered ? this.settings.reconnectTimeoutMs : this.settings.connectTimeoutMs;
  }

  get limitMs(): number {
    return this.ownLimitMs ?? (this.health.hasAnswered ? RECONNECT_MS : CONNECT_MS);
  }

  unavailable(failed: string, perhaps?: string, trouble = this.health.trouble): UnavailableError {
    return new UnavailableError(`${failed}: ${trouble}. ${perhaps ?? NOTHING}`, {
      maybeApplied: perhaps !== undefined,
    });
  }

  async send(call: Call): Promise<Answer> {
    const { health } = this;
    const count = this.settings.servers.length;
    const since = call.since ?? steady();
    const failures = new Map<Server, NoAnswer>();
    let timeoutMs = call.answerTimeoutMs ?? ANSWER_MS;
    let firstSent = Infinity;
    let repeated = false;
    // Time in a queue of this process counts only during an outage.
    const leftMs = (): number => {
      const began = Math.min(firstSent, Math.max(since, health.downSince ?? steady()));
      return Math.min(call.deadline ?? Infinity, began + this.limitMs) - steady();
    };
    for (let tries = 1; ; tries++) {
      const answer = await this.#lanes[call.lane].run(call.cancel, async () => {
        call.cancel?.check();
        const left = leftMs();
        // Even after the deadline, each server gets a copy, and one failure is forgiven.
        const isLate = left <= 0 && (tries > count + 1 || health.isDown(since));
        const isLasting = failures.size === count && [...failures.values()].every(each => each.lasting);
        if (isLate || isLasting || (repeated && steady() >= (call.notAfter ?? Infinity))) {
          const trouble = describe(new Map([...health.failures, ...failures]));
          throw this.unavailable(call.failed, repeated ? call.perhaps : undefined, trouble);
        }
        firstSent = Math.min(firstSent, steady());
        const server = health.current;
        const result = await this.attempt(call, Math.min(timeoutMs, Math.ceil(Math.max(left, GRACE_MS / count))));
        if (result instanceof Answer) return result;
        failures.set(server, result);
        repeated ||= result.sent;
        return undefined;
      });
      if (answer) {
        answer.repeated = repeated;
        return answer;
      }
      if (tries % count === 0) {
        // The servers may only be slow (L10).
        if ([...failures.values()].some(each => each.timedOut)) timeoutMs = longer(timeoutMs);
        await sleep(Math.min(pauseMs(tries / count), leftMs()), call.cancel, call.background);
      }
    }
  }

  /** Sends one copy to the current server. A status that asks for a repetition counts as no answer. */
  async attempt(copy: Copy, timeoutMs = ANSWER_MS): Promise<Answer | NoAnswer> {
    const [server, credentials, began] = [this.health.current, this.#credentials, steady()];
    const cancel = copy.observe ? undefined : copy.cancel;
    const exchange = this.connections.exchange(server, credentials, copy, timeoutMs, cancel);
    copy.observe?.(exchange);
    const result = await exchange;
    if ((result instanceof Answer ? result.status === 401 : result.lasting) && this.#hasOtherCredentials(credentials)) {
      copy.cancel?.check();
      return this.attempt(copy, timeoutMs);
    }
    if (result instanceof Answer && !TRY_AGAIN.includes(result.status)) {
      this.health.answered();
      return result;
    }
    const failure =
      result instanceof Answer ? { reason: result.reason, sent: true, busy: result.code === 'overloaded' } : result;
    this.health.failed(server, failure, began);
    return failure;
  }

  /** Reads the files of the password and of TLS again, since they may have been replaced. */
  #hasOtherCredentials(refused: Credentials): boolean {
    try {
      if (this.#credentials === refused) {
        const read = this.settings.readCredentials();
        if (read.content !== refused.content) this.#credentials = read;
      }
    } catch {
      // A file is being replaced. The call fails with the server's refusal, and the next one reads again.
    }
    return this.#credentials !== refused;
  }
}

export function longer(timeoutMs: number): number {
  return Math.min(2 * timeoutMs, RECONNECT_MS / 2);
}

/** Returns the pause after some rounds of failures. It differs, so that clients do not return together. */
export function pauseMs(rounds: number, longestMs = PAUSE_MS): number {
  return Math.min((longestMs / 25) * 2 ** rounds, longestMs) * (1 - Math.random() / 2);
}
