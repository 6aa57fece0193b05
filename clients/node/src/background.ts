// Starts and ends the worker thread of `worker.ts`, which all clients of the process share.
import { getCACertificates } from 'node:tls';
import threads, { type Worker } from 'node:worker_threads';
import type { Cancellation } from './cancellation';
import { type Instant, clearTimeout, setTimeout } from './clock';
import { GrantBatch } from './grant-batch';
import { warnOnce } from './messages';
import type { Renewable } from './renewal';
import { FINISH_MS, IDLE_MS } from './times';
import type { Connection } from './transport';
import type { Validity } from './validity';
import type { FinishOrder, KeepOrder, TrustOrder } from './worker';
import { WORKER_SOURCE } from './worker-source';

/** The thread loads none of the application's preloaded modules, and leaves its standard streams alone. */
const OPTIONS = { eval: true, execArgv: [], stdout: true, stderr: true, name: 'claviger' };

let worker: Worker | undefined;
let newest: { connection: Connection; batch: GrantBatch; worker: Worker | undefined } | undefined;
let grants = 0;
/** The default CAs that the worker has got. */
let trusted: readonly string[] | undefined;
let idleTimer: NodeJS.Timeout | undefined;

/**
 * Lets the worker back up the renewals of a grant, and returns its validity.
 *
 * The thread starts with the first grant, however short that may be: once the work blocks, nothing could start it.
 */
export function keepInBackground(
  connection: Connection,
  grant: Renewable,
  sent: Instant,
  validMs: number,
  ended: Cancellation,
): Validity {
  grants++;
  clearTimeout(idleTimer);
  ended.listen(() => {
    if (--grants === 0) idleTimer = setTimeout(stop, IDLE_MS).unref();
  });
  const isOpen = newest?.connection === connection && newest.worker === worker;
  const joined = isOpen ? newest?.batch.add(grant, sent, validMs) : undefined;
  if (joined) return joined;
  newest = { connection, batch: new GrantBatch(), worker: (worker ??= start()) };
  const validity = newest.batch.add(grant, sent, validMs) as Validity;
  post({ connection, batch: newest.batch.memory });
  return validity;
}

/** Each thread has default CAs of its own, which `--use-system-ca` or `tls.setDefaultCACertificates` may have changed here. */
function post(order: KeepOrder | FinishOrder): void {
  const { tls } = order.connection.credentials;
  const authorities = tls && !tls.ca ? getCACertificates('default') : trusted;
  if (authorities && authorities !== trusted) worker?.postMessage({ authorities } satisfies TrustOrder);
  trusted = authorities;
  worker?.postMessage(order);
}

/** Blocks until the worker has ended a job, and returns whether its success is recorded. */
export function finishInBackground(order: Omit<FinishOrder, 'progress'>): boolean {
  if (!(worker ??= start())) return false;
  const progress = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
  post({ ...order, progress });
  Atomics.wait(progress, 1, 0, FINISH_MS);
  return Atomics.load(progress, 0) === 1;
}

function start(): Worker | undefined {
  try {
    // Without this variable, the worker's list of CAs would always differ from that of this thread.
    const env = { NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS ?? '' };
    // Bundlers take the argument of `new Worker` for the name of a file.
    const started = Reflect.construct(threads.Worker, [WORKER_SOURCE, { ...OPTIONS, env }]);
    trusted = undefined;
    started.on('message', cause =>
      warnOnce(`the worker thread cannot renew a lock for a blocked event loop: ${cause}`),
    );
    started.on('error', failure => {
      if (worker === started) worker = undefined;
      warnOfFailure(failure);
    });
    started.unref();
    return started;
  } catch (failure) {
    warnOfFailure(failure);
    return undefined;
  }
}

/** A test runner can load the package many times, and each copy has a thread. */
function stop(): void {
  void worker?.terminate();
  worker = newest = undefined;
}

function warnOfFailure(failure: unknown): void {
  warnOnce(
    `the client cannot run its worker thread (${String(failure)}), so a lock is lost if the event loop is blocked for` +
      " half of its ttl. Under Node's permission model, add --allow-worker",
  );
}
