import { Cancellation } from './cancellation';
import { RejectedError } from './errors';
import { type HeldLock, HeldLockRegistry } from './held-locks';
import { quote, warn } from './messages';
import type { Settings } from './settings';
import { within } from './timers';
import { CLOSE_LEASES_MS, RELEASE_MS, STEP_MS } from './times';
import { Transport } from './transport';
import type { WaitQueue } from './wait-queue';

const MAX_NAMED = 5;

/**
 * The state that the parts of one client share, and its shutdown:
 *
 * 1. `closing` ends watches and the stand-bys of jobs. Running work goes on, and can take locks.
 * 2. `closed` ends all other requests. It follows when no work runs, or when the time is up and no job runs.
 * 3. In the latter case, holders are signalled to stop. A job never is, because that would use up an attempt.
 */
export class ClientContext {
  readonly waitQueues = new Map<string, WaitQueue>();
  readonly running = new HeldLockRegistry(() => this.#advance());
  readonly closing = new Cancellation();
  readonly closed = new Cancellation();
  #transport?: Transport;
  #requests = 0;
  #shutdown?: { readonly reason: Error; readonly becameIdle: () => void };
  /** Is set when the time of `close` is up. */
  #waitedMs?: number;
  #close?: Promise<void>;

  constructor(private readonly readSettings: () => Settings) {}

  /** Throws while a setting is missing or wrong. */
  get transport(): Transport {
    return (this.#transport ??= new Transport(this.readSettings()));
  }

  requestBegan(): void {
    this.#requests++;
  }

  requestEnded(): void {
    this.#requests--;
    this.#advance();
  }

  /** Work that still holds a lock may use records until it ends. */
  checkUsable(): void {
    if (this.running.isEmpty) this.closed.check();
  }

  close(timeoutMs?: number): Promise<void> {
    return (this.#close ??= this.#drain(timeoutMs));
  }

  async #drain(given?: number): Promise<void> {
    const hasOnlyLeases = !this.running.isEmpty && this.running.all().every(({ kind }) => kind === 'lease');
    const timeoutMs = given ?? (hasOnlyLeases ? CLOSE_LEASES_MS : RELEASE_MS);
    const reason = new RejectedError('the client is closed. Nothing was changed');
    const idle = new Promise<void>(becameIdle => (this.#shutdown = { reason, becameIdle }));
    this.closing.cancel(reason);
    this.#advance();
    await within(timeoutMs, idle);
    if (this.running.isEmpty) return;
    this.#waitedMs = timeoutMs;
    this.#advance();
    if (!this.running.hasJob) await within(Math.min(timeoutMs, STEP_MS), idle);
    if (!this.running.isEmpty) warn(`close() has waited for ${timeoutMs} ms, but ${describe(this.running.all())}`);
  }

  #advance(): void {
    if (!this.#shutdown) return;
    const [{ reason, becameIdle }, waitedMs] = [this.#shutdown, this.#waitedMs];
    if (!this.closed.isCancelled && (this.running.isEmpty || (waitedMs !== undefined && !this.running.hasJob))) {
      this.closed.cancel(reason);
      for (const { grant, kind } of this.running.all()) {
        // The application may release a lease at any time, or never.
        if (kind === 'lease') grant.abandon('the client was closed');
        grant.interrupt(`the client was closed, and has waited for ${waitedMs} ms`);
      }
    }
    if (this.#requests > 0) return;
    this.#transport?.connections.closeIdle();
    becameIdle();
  }
}

function describe(heldLocks: HeldLock[]): string {
  const texts = {
    job: (name: string) => `the job ${name} still runs`,
    work: (name: string) => `the work under the lock ${name} still runs`,
    lease: (name: string) => `the lease of ${name} is not released`,
  };
  const named = heldLocks.slice(0, MAX_NAMED).map(({ grant, kind }) => texts[kind](quote(grant.name)));
  if (heldLocks.length > MAX_NAMED) named.push(`${heldLocks.length - MAX_NAMED} more locks are held`);
  return `${named.join(', and ')}. If the process exits now, each lock stays taken for its ttl. Release it first, or raise timeoutMs`;
}
