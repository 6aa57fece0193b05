import dns, { type LookupAddress, type LookupOptions } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { within } from './timers';
import { MAX_BACKOFF_MS } from './times';

const LOOPBACK = [
  { address: '127.0.0.1', family: 4 },
  { address: '::1', family: 6 },
];

/** Resolves host names. A lookup needs Node's thread pool, so the last result is used while that is busy. */
export class HostResolver {
  readonly #known = new Map<string, LookupAddress[]>([['localhost', LOOPBACK]]);
  readonly #pending = new Map<string, Promise<LookupAddress[]>>();

  readonly lookup: LookupFunction = (host, options, callback) => {
    const resolving = this.#pending.get(host) ?? this.#resolve(host, options);
    const known = this.#known.get(host);
    (known ? within(MAX_BACKOFF_MS, resolving).then(found => found ?? known) : resolving).then(
      found => (options.all ? callback(null, found) : callback(null, found[0]?.address ?? '', found[0]?.family)),
      (failure: Error) => callback(failure, ''),
    );
  };

  /** Returns whether connections to a host wait for its first lookup. */
  isUnresolved(host: string): boolean {
    return this.#pending.has(host) && !this.#known.has(host);
  }

  #resolve(host: string, options: LookupOptions): Promise<LookupAddress[]> {
    const resolving = new Promise<LookupAddress[]>((resolve, reject) => {
      dns.lookup(host, { ...options, all: true }, (failure, found) => {
        if (failure) return reject(failure);
        this.#known.set(host, found);
        resolve(found);
      });
    }).finally(() => this.#pending.delete(host));
    this.#pending.set(host, resolving);
    return resolving;
  }
}
