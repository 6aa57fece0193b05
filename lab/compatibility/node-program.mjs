// usage: node-program.mjs PACKAGE URL
// Uses the built package in the folder PACKAGE with a server, and prints what each call gives. It must run with the package
// of the last release and with that of this build.
import { once } from 'node:events';
import { createRequire } from 'node:module';

const [folder, url] = process.argv.slice(2);
const claviger = createRequire(import.meta.url)(folder);
const LONG_MS = 600_000;

async function show(title, call) {
  let result;
  try {
    result = JSON.stringify(await call());
  } catch (error) {
    if (!(error instanceof claviger.ClavigerError)) throw error;
    result = `${error.constructor.name} ${error.code}`.trim();
  }
  console.log(`Node, ${title}: result ${result}`);
}

async function tries(client, name, options) {
  const granted = [];
  for (const each of options) granted.push(Boolean(await client.tryAcquire(name, each)));
  return granted;
}

async function locks(client) {
  const lease = await client.acquire('node', { ttlMs: LONG_MS, atMostMs: LONG_MS, actor: 'a' });
  await show('a lease', () => [lease.name, lease.token > 0n, lease.valid, lease.remainingMs > 0]);
  await show('a try', () => client.tryAcquire('node'));
  await show('a timeout', () => client.acquire('node', { timeoutMs: 100 }));
  await show('another capacity', () => client.acquire('node', { capacity: 2 }));
  const waiter = client.withLock('node', next => next.token > lease.token);
  await lease.release();
  await show('a waiter', () => waiter);
  await show('a released lease', () => lease.check());
  const permits = [2, 2, 1].map(count => ({ capacity: 3, permits: count }));
  await show('permits', () => tries(client, 'node/slots', permits));
  await show('modes', () => tries(client, 'node/rw', [{ mode: 'read' }, { mode: 'read' }, { mode: 'write' }]));
  await client.withLock('node/minimum', () => {}, { atLeastMs: LONG_MS });
  await show('a minimum time', () => client.tryAcquire('node/minimum'));
  const pool = client.pool('node/pool', ['a']);
  await show('a pool', () => pool.withItem(async held => [held.item, await pool.tryAcquire()]));
}

async function loss(client) {
  const lease = await client.acquire('node/revoked', { ttlMs: LONG_MS });
  const lost = once(lease.signal, 'abort');
  await fetch(`${url}/api/v1/unlock?name=node/revoked&token=${lease.token}`, { method: 'POST' });
  await lost;
  await show('a revocation', () => lease.valid);
  await show('a write with a lost guard', () => client.records.put('node', 'late', { guard: lease }));
  await show('the release of a lost lease', () => lease.release());
}

async function records({ records: store }) {
  const version = await store.put('node', 'größe', { ttlMs: LONG_MS, ifAbsent: true });
  await show('a record', () => store.get('node').then(record => [record.text, record.version === version]));
  await show('a list', async () => (await store.list('node')).map(record => record.key));
  await show('ifAbsent', () => store.put('node', '', { ifAbsent: true }));
  await show('ifVersion', async () => (await store.put('node', Uint8Array.of(0), { ifVersion: version })) > version);
  await show('an old version', () => store.delete('node', { ifVersion: version }));
  await show('deletion', async () => [await store.delete('node'), await store.delete('node'), await store.get('node')]);
}

async function jobs(client) {
  const now = new Date().setMilliseconds(0);
  const all = {
    'a key': client.once('node/job', 'v1'),
    'a period': client.oncePer('node/nightly', 'month'),
    'a schedule': client.onceAt('node/scheduled', new Date(now), new Date(now + LONG_MS)),
  };
  for (const [title, job] of Object.entries(all)) {
    const run = () => job.run(attempt => `attempt ${attempt.number}`).then(outcome => [outcome.ran, outcome.text]);
    await show(`a job with ${title}`, async () => [await run(), await run(), await job.forget()]);
  }
}

async function watches(client) {
  const [ofRecords, ofLock] = [client.records.watch('node/watched'), client.watch('node/watched')];
  const next = async watch => (await watch.next()).value.type;
  await show('the start of watches', async () => [await next(ofRecords), await next(ofLock)]);
  await client.withLock('node/watched', lease => client.records.put('node/watched', '1', { guard: lease }));
  await show('changes', async () => [await next(ofRecords), await next(ofLock), await next(ofLock)]);
  await Promise.all([ofRecords.return(), ofLock.return()]);
}

async function watchStates(client) {
  const watch = client.watch('node/current');
  const next = async () => (await watch.next()).value;
  await show('a new watch', async () => [watch.isCurrent, (await next()).holders, watch.isCurrent, watch.isPartial]);
  await client.withLock('node/current', () => {}, { actor: 'a' });
  await show('an actor and a free lock', async () => [(await next()).holder.actor, (await next()).free]);
  await client.records.put('node/current', '1', { ttlMs: LONG_MS });
  const [record] = JSON.parse(JSON.stringify((await client.records.watch('node/current').next()).value.records));
  await show('a record as JSON', () => [record.valueBase64, typeof record.version, record.timeLeftMs > 0]);
  const now = new Date().setMilliseconds(0);
  const job = client.onceAt('node/tolerant', new Date(now), new Date(now + 86_400_000), { toleranceMs: 7_200_000 });
  await show('plain data as a result', async () => (await job.run(() => ({ rows: 1 }))).text);
  const states = await (await fetch(`${url}/api/v1/job-states?name=node/tolerant`)).json();
  await show('a tolerance', () => states.jobs[0].tolerance_seconds);
}

async function expiringRuns(client) {
  const job = client.once('node/kept', 'v1', { keepMs: LONG_MS });
  await show('a run that expires', async () => [(await job.run(() => {})).ran, (await job.run(() => {})).ran]);
  const [record] = (await client.records.watch('.claviger/once/node/kept/v1').next()).value.records;
  await show('its time to keep', () => record.timeLeftMs > 0 && record.timeLeftMs <= LONG_MS);
}

async function limits(client) {
  const take = () => client.tryAcquire('node/limit', { limit: 2 });
  const leases = [await take(), await take(), await take()];
  await show('a limit', () => leases.map(Boolean));
  for (const lease of leases) await lease?.release();
}

async function failures(client) {
  const failing = client.once('node/reason', 'v1', { recordErrorMessages: true });
  await show('a failure', () => failing.run(() => BigInt('many')).catch(error => error.name));
  const { jobs: listed } = await (await fetch(`${url}/api/v1/jobs?q=node/reason`)).json();
  await show('its message', () => listed[0].runs[0].reason.includes('many'));
  const job = client.oncePer('node/outlasting', 'month', { timeoutMs: LONG_MS, outlastOutages: true });
  await show('a job that outlasts outages', async () => (await job.run(() => {})).ran);
}

/** `connect` opens no connection. That it reads a variable shows when it refuses the value, or needs it. */
async function variables() {
  const calls = [
    ['URL', url, undefined],
    ['HTTP_PORT', 'nonsense', 'claviger://127.0.0.1'],
    ['PASSWORD', 'two\nlines', url],
    ['LABEL', 'x'.repeat(100_000), url],
    ...['CONNECT_TIMEOUT', 'PASSWORD_FILE', 'TLS'].map(name => [name, 'nonsense', url]),
    ...['TLS_CA', 'TLS_CERT', 'TLS_KEY'].map(name => [name, 'nonsense', url]),
  ];
  for (const [name, value, given] of calls) {
    process.env[`CLAVIGER_${name}`] = value;
    let result = 'accepted';
    try {
      await claviger.connect(given).close();
    } catch (error) {
      result = error.constructor.name;
    }
    delete process.env[`CLAVIGER_${name}`];
    console.log(`Node, the variable CLAVIGER_${name}: result ${result}`);
  }
}

await variables();
const connected = claviger.connect(url, { label: 'node', connectTimeoutMs: 60_000 });
for (const use of [locks, loss, records, jobs, watches, watchStates, expiringRuns, limits, failures])
  await use(connected);
await connected.close();
