// The worker thread. It makes the calls that the application's thread cannot make, because that is blocked or exits.
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { parentPort } from 'node:worker_threads';
import { Cancellation, ignore, sleep } from './cancellation';
import { steady } from './clock';
import { GrantBatch } from './grant-batch';
import { type GrantId, type Renewable, endRequest, renew } from './renewal';
import { RecordStore, type RecordWrite } from './store';
import { MARGIN_MS, RECONNECT_MS, RELEASE_MS, SUMMARY_MS, renewalIntervalMs, takeoverMs } from './times';
import { type Connection, Transport } from './transport';
import type { Validity } from './validity';

/** Asks for the renewals that the application's thread misses. */
export interface KeepOrder {
  readonly connection: Connection;
  /** The memory of a `GrantBatch`. */
  readonly batch: SharedArrayBuffer;
}

/** Asks to record the success of a job, and to release its lock. */
export interface FinishOrder {
  readonly connection: Connection;
  readonly grant: GrantId;
  readonly run: RecordWrite;
  readonly summary: RecordWrite | undefined;
  /** Its first cell becomes 1 if the success is recorded. Its second cell becomes 1 at the end. */
  readonly progress: Int32Array;
}

/** Has the default CAs of the application's thread. */
export interface TrustOrder {
  readonly authorities: readonly string[];
}

interface KeptGrant {
  readonly connection: Connection;
  readonly grant: Renewable;
  readonly validity: Validity;
  readonly ended: Cancellation;
  /** No renewal begins before this time. */
  notBefore: number;
  /** The cause of failure that the application knows. */
  reported?: string;
}

const batches = new Map<GrantBatch, Connection>();
const kept = new Set<KeptGrant>();
/** The transports of the kept grants, by their connection as JSON. */
const transports = new Map<string, Transport>();

parentPort?.on('message', (order: KeepOrder | FinishOrder | TrustOrder) => {
  if ('authorities' in order) return trust(order.authorities);
  if ('run' in order) return void finish(order);
  batches.set(new GrantBatch(order.batch), order.connection);
  if (batches.size + kept.size === 1) void watch();
});

/** With `--use-openssl-ca`, both threads also trust CAs that the list lacks, so an equal list must change nothing. */
function trust(authorities: readonly string[]): void {
  if (authorities.join() !== getCACertificates('default').join()) setDefaultCACertificates(authorities);
}

/** Polls, so that a release costs the application no message. */
async function watch(): Promise<void> {
  while (batches.size + kept.size > 0) {
    await sleep(MARGIN_MS);
    for (const [batch, connection] of batches) {
      for (const entry of batch.take())
        if (!entry.validity.hasEnded) kept.add({ ...entry, connection, ended: new Cancellation(), notBefore: 0 });
      if (batch.isClosed) batches.delete(batch);
    }
    for (const each of kept) {
      if (each.validity.hasEnded) {
        each.ended.cancel(new Error('the grant has ended'));
        kept.delete(each);
      } else if (each.validity.ageMs >= takeoverMs(each.grant.ttlMs) && steady() >= each.notBefore) {
        void takeOver(each);
      } else if (each.notBefore === Infinity) {
        // The retries of a renewal can outlast the grant.
        report(each, transportOf(each.connection).health.failureReason);
      }
    }
  }
  for (const transport of transports.values()) transport.connections.closeIdle();
  transports.clear();
}

/** After a loss, the validity runs out. The application learns the cause from its own next call. */
async function takeOver(each: KeptGrant): Promise<void> {
  const { connection, grant } = each;
  each.notBefore = Infinity;
  const transport = transportOf(connection);
  const result = await renew(transport, grant, each.validity, each.ended);
  report(each, result ? result.rejection : transport.health.failureReason);
  if (!result?.loss) each.notBefore = steady() + renewalIntervalMs(grant.ttlMs) / 4;
}

function report(each: KeptGrant, cause: string | undefined): void {
  if (cause && cause !== each.reported && !each.validity.hasEnded) parentPort?.postMessage((each.reported = cause));
}

async function finish({ connection, grant, run, summary, progress }: FinishOrder): Promise<void> {
  const transport = transportOf(connection);
  const put = ({ key, value, ttlMs }: RecordWrite, limitMs: number): Promise<bigint> =>
    new RecordStore(transport, 'endings', undefined, limitMs).put(key, value, { guard: grant }, ttlMs);
  const isRecorded = await put(run, RECONNECT_MS).then(Boolean, ignore);
  if (isRecorded) {
    Atomics.store(progress, 0, 1);
    if (summary) await put(summary, SUMMARY_MS).catch(ignore);
    await endRequest(transport, grant.id, false, RELEASE_MS);
  }
  Atomics.store(progress, 1, 1);
  Atomics.notify(progress, 1);
}

function transportOf(connection: Connection): Transport {
  const key = JSON.stringify(connection);
  const { servers, sources, credentials } = connection;
  const limits = { connectTimeoutMs: RECONNECT_MS, reconnectTimeoutMs: RECONNECT_MS };
  const transport = transports.get(key) ?? new Transport({ servers, sources, label: '', ...limits }, credentials);
  transports.set(key, transport);
  return transport;
}
