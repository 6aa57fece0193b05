import { type Cancellation, Semaphore, sleep } from './cancellation';
import { steady } from './clock';
import { type CallFailure, ConnectionPool, type HttpCall } from './connections';
import { UnavailableError } from './errors';
import { ServerHealth, describe } from './health';
import { NOTHING_CHANGED, Response } from './response';
import { type CredentialSources, type Credentials, type Settings, readCredentials } from './settings';
import { Throttle } from './throttle';
import { CONNECT_MS, GRACE_MS, MAX_BACKOFF_MS, RECONNECT_MS, RESPONSE_MS } from './times';
import type { Server } from './url';

const RETRYABLE_STATUSES = [408, 502, 503, 504];

export interface SingleCall extends HttpCall {
  readonly cancel?: Cancellation;
  /** Gets the result of each try. A cancellation then does not abort that try. */
  readonly observe?: (result: Promise<Response | CallFailure>) => void;
}

export interface Call extends SingleCall {
  /** The beginning of an error's message. */
  readonly failed: string;
  /** The end of that message if the call may have changed something. */
  readonly maybeAppliedText?: string;
  readonly lane: Lane;
  /** When the caller began to wait, if that was before this call. */
  readonly since?: number;
  /** When the retries end, if that is before the timeouts of the client. */
  readonly deadline?: number;
  readonly responseTimeoutMs?: number;
}

/** What the worker thread needs for a transport of its own. */
export interface Connection {
  /** The first is the one in use. */
  readonly servers: readonly Server[];
  readonly sources: CredentialSources;
  readonly credentials: Credentials;
}

export type Lane = 'requests' | 'renewals' | 'endings';

/**
 * Sends calls to a server that responds, and stays with that server. Every call of the API may be retried.
 *
 * There are four kinds of connections, so that neither new work nor waiters can starve a holder (L6). `send` queues a short
 * call in one of three lanes, and retries it. `attempt` sends a waiting call once, and its caller decides what to send next.
 */
export class Transport {
  readonly #lanes: Record<Lane, Semaphore> = {
    /** Requests for locks, and the application's records. */
    requests: new Semaphore(() => (this.#throttle.isOn ? 12 : 32)),
    renewals: new Semaphore(8),
    /** Releases, and the records that a job needs under its lock. With fewer than `requests`, held locks would pile up. */
    endings: new Semaphore(() => (this.#throttle.isOn ? 16 : 40)),
  };
  /** The waiting calls of waiters and holders. Nothing queues for them, and each watch has one more. */
  readonly waits = new Semaphore(48);
  readonly health: ServerHealth;
  readonly #throttle = new Throttle();
  #connections: ConnectionPool;
  #connection?: Connection;

  constructor(
    readonly settings: Settings,
    credentials = readCredentials(settings.sources),
  ) {
    this.health = new ServerHealth(settings.servers);
    this.#connections = new ConnectionPool(credentials);
  }

  get connections(): ConnectionPool {
    return this.#connections;
  }

  /** Is the same object until the current server or the credentials change. */
  get connection(): Connection {
    const { servers, sources } = this.settings;
    const [{ current }, { credentials }] = [this.health, this.#connections];
    if (this.#connection?.servers[0] !== current || this.#connection.credentials !== credentials)
      this.#connection = { servers: [...new Set([current, ...servers])], sources, credentials };
    return this.#connection;
  }

  /** The limit for the retries of a call. */
  get limitMs(): number {
    const { reconnectTimeoutMs = RECONNECT_MS, connectTimeoutMs = CONNECT_MS } = this.settings;
    return this.health.hasResponded ? reconnectTimeoutMs : connectTimeoutMs;
  }

  unavailable(failed: string, maybeAppliedText?: string, failureReason = this.health.failureReason): UnavailableError {
    return new UnavailableError(`${failed}: ${failureReason}. ${maybeAppliedText ?? NOTHING_CHANGED}`, {
      maybeApplied: maybeAppliedText !== undefined,
    });
  }

  async send(call: Call): Promise<Response> {
    const { health } = this;
    const count = this.settings.servers.length;
    const since = call.since ?? steady();
    const failures = new Map<Server, CallFailure>();
    let timeoutMs = call.responseTimeoutMs ?? RESPONSE_MS;
    let firstSent = Infinity;
    let retried = false;
    // Time in a queue of this process counts only during an outage.
    const leftMs = (): number => {
      const began = Math.min(firstSent, Math.max(since, health.downSince ?? steady()));
      return Math.min(call.deadline ?? Infinity, began + this.limitMs) - steady();
    };
    for (let tries = 1; ; tries++) {
      const response = await this.#lanes[call.lane].run(call.cancel, async () => {
        call.cancel?.check();
        const left = leftMs();
        // Even after the deadline, each server gets a try, and one failure is forgiven.
        const isLate = left <= 0 && (tries > count + 1 || health.isDown(since));
        const isPermanent = failures.size === count && [...failures.values()].every(each => each.permanent);
        if (isLate || isPermanent || (retried && steady() >= (call.notAfter ?? Infinity))) {
          const failureReason = describe(new Map([...health.failures, ...failures]));
          throw this.unavailable(call.failed, retried ? call.maybeAppliedText : undefined, failureReason);
        }
        firstSent = Math.min(firstSent, steady());
        const server = health.current;
        const result = await this.attempt(call, Math.min(timeoutMs, Math.ceil(Math.max(left, GRACE_MS / count))));
        if (result instanceof Response) return result;
        failures.set(server, result);
        retried ||= result.sent;
        return undefined;
      });
      if (response) {
        response.retried = retried;
        return response;
      }
      if (tries % count === 0) {
        // The servers may only be slow (L10).
        if ([...failures.values()].some(each => each.timedOut)) timeoutMs = doubledTimeout(timeoutMs);
        await sleep(Math.min(backoffMs(tries / count), leftMs()), call.cancel, call.background);
      }
    }
  }

  /** Sends a call once, to the current server. A retryable status counts as a failure. */
  async attempt(call: SingleCall, timeoutMs = RESPONSE_MS): Promise<Response | CallFailure> {
    const [server, connections, began] = [this.health.current, this.#connections, steady()];
    const cancel = call.observe ? undefined : call.cancel;
    const exchange = connections.exchange(server, withIdInHeader(call), timeoutMs, cancel);
    call.observe?.(exchange);
    const result = await exchange;
    const isRefused = result instanceof Response ? result.status === 401 : result.permanent;
    if (isRefused && this.#hasOtherCredentials(connections)) {
      call.cancel?.check();
      return this.attempt(call, timeoutMs);
    }
    if (result instanceof Response && !RETRYABLE_STATUSES.includes(result.status)) {
      this.health.responded();
      this.#throttle.responded(server, began);
      return result;
    }
    const failure = result instanceof Response ? failureOf(result) : result;
    if (result instanceof Response && result.refusesConnection) this.#throttle.refused();
    else if (failure.maybeOverLimit) this.#throttle.maybeRefused(server, began);
    this.health.failed(server, failure, began);
    return failure;
  }

  /**
   * Reads the files of the password and of TLS again, since they may have been replaced. New credentials get new
   * connections, because an agent would keep presenting the old certificate.
   */
  #hasOtherCredentials(refused: ConnectionPool): boolean {
    try {
      if (this.#connections === refused) {
        const read = readCredentials(this.settings.sources);
        if (JSON.stringify(read) !== JSON.stringify(refused.credentials)) {
          this.#connections = new ConnectionPool(read);
          refused.retire();
        }
      }
    } catch {
      // A file is being replaced. The call fails with the server's refusal, and the next one reads again.
    }
    return this.#connections !== refused;
  }
}

/** Keeps the id of a request out of the logs and traces of URLs (H11). */
function withIdInHeader(call: HttpCall): HttpCall {
  const { path, headers, secret } = call;
  if (!secret) return call;
  return { ...call, path: path.replace(secret, '-'), headers: { ...headers, 'claviger-request': secret } };
}

function failureOf({ status, code, reason, refusesConnection }: Response): CallFailure {
  return {
    reason,
    sent: !refusesConnection,
    busy: code === 'overloaded',
    maybeOverLimit: status === 503 && !code,
  };
}

export function doubledTimeout(timeoutMs: number): number {
  return Math.min(2 * timeoutMs, RECONNECT_MS / 2);
}

/** Returns the backoff after some rounds of failures. It has jitter, so that clients do not retry together. */
export function backoffMs(rounds: number, maxMs = MAX_BACKOFF_MS): number {
  return Math.min((maxMs / 25) * 2 ** rounds, maxMs) * (1 - Math.random() / 2);
}
