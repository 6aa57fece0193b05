import { Cancellation } from './cancellation';
import { RejectedError } from './errors';
import { type HeldLock, HeldLockRegistry } from './held-locks';
import { quote, warn } from './messages';
import type { Settings } from './settings';
import { within } from './timers';
import { CLOSE_LEASES_MS, RELEASE_MS, STEP_MS, STOP_WORK_MS } from './times';
import { Transport } from './transport';
import type { WaitQueue } from './wait-queue';

const MAX_NAMED = 5;

/**
 * The state that the parts of one client share, and its shutdown:
 *
 * 1. `closing` ends watches and the stand-bys of jobs. Running work goes on, and can take locks.
 * 2. `closed` ends all other requests. It follows when no work runs, or when the time is up and no job runs.
 * 3. In the latter case, holders are signalled to stop. A job never is, because that would use up an attempt.
 *
 * With `abort`, steps 2 and 3 do not wait until the time is up.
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
  #aborts = false;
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

  close(timeoutMs?: number, abort = false): Promise<void> {
    this.#close ??= this.#drain(timeoutMs, abort);
    this.#aborts ||= abort;
    this.#advance();
    return this.#close;
  }

  async #drain(given: number | undefined, abort: boolean): Promise<void> {
    const timeoutMs = given ?? (this.running.hasOnlyLeases ? CLOSE_LEASES_MS : RELEASE_MS);
    const reason = new RejectedError('the client is closed. Nothing was changed');
    const idle = new Promise<void>(becameIdle => (this.#shutdown = { reason, becameIdle }));
    this.closing.cancel(reason);
    this.#advance();
    await within(timeoutMs, idle);
    if (this.running.isEmpty) return;
    this.#waitedMs = timeoutMs;
    if (this.closed.isCancelled) this.#signal(this.running.all());
    this.#advance();
    if (!abort && !this.running.hasJob) await this.#awaitStop(timeoutMs, idle);
    if (this.running.isEmpty) return;
    const advice = this.#aborts ? '' : '. Work that ends only at its signal needs close({ abort: true })';
    warn(`close() has waited for ${timeoutMs} ms, but ${describe(this.running.all())}${advice}`);
  }

  /**
   * Work gets more time than a lease, which the application may never release. After a timeout above the default, it
   * does not, because that timeout may have been chosen to end just before a KILL.
   */
  async #awaitStop(timeoutMs: number, idle: Promise<void>): Promise<void> {
    const hasWork = this.running.all().some(({ kind }) => kind === 'work');
    await within(Math.min(timeoutMs, STEP_MS), idle);
    const leftMs = timeoutMs > RELEASE_MS ? 0 : Math.min(timeoutMs, STOP_WORK_MS) - STEP_MS;
    if (hasWork && leftMs > 0 && !this.running.hasOnlyLeases) await within(leftMs, idle);
  }

  #signal(heldLocks: HeldLock[]): void {
    const [cause, waitedMs] = ['the client was closed', this.#waitedMs];
    for (const { grant } of heldLocks)
      grant.interrupt(waitedMs === undefined ? cause : `${cause}, and has waited for ${waitedMs} ms`);
  }

  #advance(): void {
    if (!this.#shutdown) return;
    const { reason, becameIdle } = this.#shutdown;
    const mustStop = this.#aborts || this.#waitedMs !== undefined;
    if (!this.closed.isCancelled && (this.running.isEmpty || (mustStop && !this.running.hasJob))) {
      this.closed.cancel(reason);
      this.#signal(this.running.all());
    } else if (this.#aborts && this.running.hasJob) {
      this.#signal(this.running.olderThanJobs());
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
