import { steady } from './clock';
import type { CallFailure } from './connections';
import type { Server } from './url';

/**
 * Tracks which servers are down. One failure proves nothing, since its connection may have died in silence. A server
 * is down when a call that began after that failure has failed too.
 */
export class ServerHealth {
  /** The latest failure of each server since the last response. */
  readonly failures = new Map<Server, CallFailure>();
  hasResponded = false;
  readonly #suspectedAt = new Map<Server, number>();
  readonly #down = new Set<Server>();
  #outage?: { began: number; latest: number };
  #index = 0;

  constructor(private readonly servers: readonly Server[]) {}

  /** The server for the next call. */
  get current(): Server {
    return this.servers[this.#index] as Server;
  }

  /** Why the latest calls have failed, or an empty text. */
  get failureReason(): string {
    return describe(this.failures);
  }

  get downSince(): number | undefined {
    return this.#outage?.began;
  }

  /** Whether waiting cannot help, as with a wrong certificate. */
  get isPermanent(): boolean {
    return this.servers.every(server => this.failures.get(server)?.permanent);
  }

  /** Returns whether every server is down, and one has failed after a time. */
  isDown(since: number): boolean {
    return this.#outage !== undefined && this.#outage.latest >= since;
  }

  responded(): void {
    this.hasResponded = true;
    if (this.failures.size === 0) return;
    this.#outage = undefined;
    for (const each of [this.failures, this.#suspectedAt, this.#down]) each.clear();
  }

  failed(server: Server, failure: CallFailure, began: number): void {
    if (this.current === server) this.#index = (this.#index + 1) % this.servers.length;
    if (failure.busy) return;
    this.failures.set(server, failure);
    const suspectedAt = this.#suspectedAt.get(server);
    if (suspectedAt === undefined) this.#suspectedAt.set(server, steady());
    else if (began >= suspectedAt) this.#down.add(server);
    if (this.#down.size === this.servers.length)
      this.#outage = { began: this.#outage?.began ?? steady(), latest: steady() };
  }
}

export function describe(failures: Map<Server, CallFailure>): string {
  const reasons = [...failures].map(([server, { reason }]) => `${server.name}: ${reason}`).join('; ');
  return reasons && `no server is available (${reasons})`;
}
