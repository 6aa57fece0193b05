import { RejectedError } from './errors';
import type { Line } from './line';
import type { Settings } from './settings';
import { Transport } from './transport';
import { Cancellation, within } from './waiting';

/** The state that the parts of one client share. */
export class Context {
  readonly transport: Transport;
  readonly label: string;
  readonly lines = new Map<string, Line>();
  /** Is cancelled when `close` begins. */
  readonly closing = new Cancellation();
  /** Is cancelled when `close` has stopped waiting. */
  readonly closed = new Cancellation();
  #requests = 0;
  #becameIdle?: () => void;
  #close?: Promise<void>;

  constructor(settings: Settings) {
    this.transport = new Transport(settings);
    this.label = settings.label;
  }

  requestBegan(): void {
    this.#requests++;
  }

  requestEnded(): void {
    if (--this.#requests === 0) this.#becameIdle?.();
  }

  /** Work that still holds a lock may use records until it ends. */
  checkUsable(): void {
    if (this.#requests === 0) this.closing.check();
  }

  close(timeoutMs: number): Promise<void> {
    return (this.#close ??= this.#drain(timeoutMs));
  }

  async #drain(timeoutMs: number): Promise<void> {
    const reason = new RejectedError('the client is closed. Nothing was changed');
    const idle = new Promise<void>(resolve => (this.#requests ? (this.#becameIdle = resolve) : resolve()));
    this.closing.cancel(reason);
    await within(
      timeoutMs,
      idle.then(() => this.transport.connections.closeIdle()),
    );
    this.closed.cancel(reason);
  }
}
