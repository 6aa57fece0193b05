// The write of a success in an outage or on a full store, runs that expire, and the records of the role lock.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { buffer } from 'node:stream/consumers';
import { serveWithRoles, server, test, until, warned, warningsOf } from './servers.mjs';

const times = createRequire(import.meta.url)('../dist/times.js');
const DAY = 86_400_000;
const STATUSES = {
  unavailable: 503,
  disk_full: 507,
  memory_full: 507,
  limit_reached: 429,
  not_allowed: 403,
  not_holding: 412,
};

const daily = (client, name, options, start = new Date().setMilliseconds(0)) =>
  client.onceAt(name, new Date(start), new Date(start + DAY), options);
const fail = () => JSON.parse('{');

/** Changes times of the client until the end of a test. */
function shorten(t, shorter) {
  const before = { ...times };
  Object.assign(times, shorter);
  t.after(() => Object.assign(times, before));
}

/** Returns a gateway that refuses each write of a success with `code`, or only those that have the text `only`. */
async function refusing(gateway, code, only = '') {
  const state = { code, count: 0, writes: [] };
  state.url = await gateway(async (request, forward) => {
    const body = String(await buffer(request));
    if (body.startsWith('format=1&state=')) state.writes.push({ body, ttl: /ttl=(.*)/.exec(request.url)?.[1] });
    state.onWrite?.(body);
    if (!state.code || !body.startsWith('format=1&state=succeeded') || !body.includes(only)) return forward(body);
    state.count++;
    return { status: STATUSES[state.code], body: JSON.stringify({ code: state.code }) };
  });
  state.retried = (before = state.count) => until(() => state.count > before + 3);
  return state;
}

test('O28 a periodic success is tried beyond the minute, with one warning', async ({ t, open, gateway, name }) => {
  shorten(t, { RECORDING_MS: 0, STEP_MS: 20, RECONNECT_MS: 20 });
  for (const code of ['unavailable', 'disk_full', 'memory_full', 'limit_reached']) {
    const refusals = await refusing(gateway, code);
    const job = daily(open(refusals.url), `${name}/${code}`, { watched: false });
    const call = job.run(() => {});
    await Promise.race([call, warned(`${name}/${code}`, /tries to record/).then(() => refusals.retried())]);
    refusals.code = undefined;
    assert.deepEqual([(await call).ran, (await job.run(assert.fail)).ran], [true, false]);
    const [warning, ...more] = warningsOf(`${name}/${code}`).filter(each => each.includes('tries to record'));
    assert.deepEqual([warning.includes(`: ${code}`), more], [true, []]);
  }
});

test('O28 the option gives any job the longer tries', async ({ t, open, gateway, name }) => {
  shorten(t, { RECORDING_MS: 0, STEP_MS: 20 });
  const refusals = await refusing(gateway, 'disk_full');
  const client = open(refusals.url);
  const limited = client.oncePer(`${name}/limited`, 'month', { timeoutMs: 0 }).run(() => {});
  await assert.rejects(limited, { code: 'disk_full', message: /outlastOutages: true/ });
  const call = client.once(name, 'k', { timeoutMs: 60_000, outlastOutages: true }).run(() => {});
  await Promise.race([call, refusals.retried()]);
  refusals.code = undefined;
  assert((await call).ran);
});

test('O21 a scheduled time and the option outlast an outage beyond all timeouts', async ({
  client,
  open,
  faultProxy,
  name,
}) => {
  const proxy = await faultProxy();
  await proxy('refuse');
  const away = open(proxy.url, { connectTimeoutMs: 50 });
  const options = { timeoutMs: 10, outlastOutages: true };
  await client.withLock(`${name}/2`, async () => {
    const jobs = [
      daily(away, `${name}/0`, { timeoutMs: 10 }),
      ...[1, 2].map(each => away.once(`${name}/${each}`, 'k', options)),
    ];
    const calls = jobs.map(job => job.run(() => 'ran').then(({ text }) => text, String));
    for (const index of jobs.keys()) await warned(`${name}/${index}`, /keeps its key/);
    await proxy('heal');
    // The error names a time, so the outage has not used up the timeout.
    assert.match((await Promise.all(calls)).join(), /^ran,ran,LockBusyError: .* taken after /);
  });
});

test('O21 an error names the option if only a timeout ends the retries', async ({ t, open, faultProxy, name }) => {
  const proxy = await faultProxy();
  await proxy('refuse');
  const away = open(proxy.url, { connectTimeoutMs: 50 });
  const fails = (job, fields) => assert.rejects(job.run(assert.fail), { name: 'UnavailableError', ...fields });
  await fails(away.oncePer(name, 'month', { timeoutMs: 100 }), {
    message: /outlastOutages: true$/,
    stack: /outlastOutages/,
    maybeApplied: false,
  });
  await fails(away.once(name, 'k'), { message: /Nothing was changed$/ });
  shorten(t, { OUTAGE_MS: 0 });
  await fails(away.once(name, 'k', { outlastOutages: true }), { message: /Nothing was changed$/ });
});

test('O28 other calls and other refusals keep the minute', async ({ t, open, gateway, name }) => {
  shorten(t, { RECORDING_MS: 0 });
  const refusals = await refusing(gateway);
  const client = open(refusals.url);
  async function fails(job, code) {
    Object.assign(refusals, { code, count: 0 });
    await assert.rejects(
      job.run(() => 'a result'),
      { code },
    );
    assert.equal(refusals.count, 1);
  }
  await fails(client.once(name, 'k'), 'disk_full');
  await fails(client.oncePer(`${name}/limited`, 'month', { timeoutMs: 0 }), 'disk_full');
  await fails(daily(client, `${name}/denied`), 'not_allowed');
  await fails(daily(client, `${name}/lost`), 'not_holding');
  times.OUTAGE_MS = 0;
  await fails(daily(client, `${name}/late`), 'disk_full');
});

test('K4 a later refusal does not deny an unanswered write of a success', async ({ t, open, gateway, name }) => {
  shorten(t, { STEP_MS: 20, RECONNECT_MS: 20 });
  const refusals = await refusing(gateway, 'unavailable');
  const call = open(refusals.url)
    .once(name, 'k')
    .run(() => {});
  await refusals.retried();
  refusals.code = 'not_holding';
  await assert.rejects(call, { code: 'not_holding', maybeApplied: true });
});

test('O28 a shutdown and a signal end the longer tries', async ({ t, open, gateway, name }) => {
  shorten(t, { RECORDING_MS: 0, STEP_MS: 20 });
  for (const end of ['close', 'signal']) {
    const [refusals, controller] = [await refusing(gateway, 'disk_full'), new AbortController()];
    const client = open(refusals.url);
    const call = daily(client, `${name}/${end}`, { signal: controller.signal }).run(() => {});
    await Promise.race([call, refusals.retried()]);
    const ending = end === 'close' ? client.close() : controller.abort();
    await assert.rejects(call, { code: 'disk_full' });
    await ending;
  }
});

test('O28 a result without room is dropped only after the minute', async ({ t, client, open, gateway, name }) => {
  shorten(t, { STEP_MS: 20 });
  const refusals = await refusing(gateway, 'memory_full', 'result=');
  const call = open(refusals.url)
    .once(name, 'k')
    .run(() => 'a result');
  await refusals.retried();
  times.RECORDING_MS = 0;
  assert.deepEqual(await call, { ran: true, key: 'k', result: undefined, text: undefined });
  await warned(name, /has succeeded, but its result is not kept/);
  assert.equal((await client.once(name, 'k').run(assert.fail)).ran, false);
});

test('O28 the record of a running attempt reserves the room of its success', async ({ client, name }) => {
  const jobs = {
    keyed: client.once(`${name}/keyed`, 'k', { keepMs: 36_500 * DAY }),
    daily: daily(client, `${name}/daily`),
  };
  for (const [kind, job] of Object.entries(jobs)) {
    const records = () => client.records.list(`.claviger/once/${name}/${kind}/`);
    let padded;
    await job.run(async () => void (padded = (await records()).filter(({ text }) => text.includes('padding'))));
    assert.deepEqual(
      padded.map(({ text }) => text.slice(-79)),
      [`&padding=${'_'.repeat(70)}`],
    );
    assert((await client.records.get(padded[0].key)).text.length < padded[0].text.length);
    assert(!(await records()).some(({ text }) => text.includes('padding')));
  }
});

test('O29 only an ended attempt expires, and a rollback restores its time', async ({ open, gateway, name }) => {
  const [observed, controller] = [await refusing(gateway), new AbortController()];
  const client = open(observed.url);
  await assert.rejects(client.once(name, 'k', { keepMs: DAY }).run(fail), SyntaxError);
  observed.onWrite = body => body.includes('state=running') && controller.abort();
  await assert.rejects(client.once(name, 'k', { signal: controller.signal }).run(assert.fail), { name: 'AbortError' });
  await client.once(name, 'k', { keepMs: 2 * DAY }).run(() => {});
  assert.deepEqual(
    observed.writes.map(({ body, ttl }) => `${/state=(\w+)/.exec(body)[1]} ${Number(ttl ?? 0)}`),
    ['running 0', 'failed 86400', 'running 0', 'failed 86400', 'running 0', 'succeeded 172800'],
  );
  assert.match(observed.writes.at(-1).body, /&keep_ms=172800000$/);
});

test('O29 a periodic job takes no time to keep, and its run gets none', async ({ client, name }) => {
  const job = daily(client, name);
  await assert.rejects(job.run(fail), SyntaxError);
  await client.once(name, job.key, { keepMs: 1 }).run(() => {});
  assert.doesNotMatch((await client.records.get(`.claviger/once/${name}/${job.key}`)).text, /keep_ms|watched/);
  await job.forget();
  await client.once(name, job.key, { keepMs: DAY }).run(() => {});
  assert.doesNotMatch((await client.records.get(`.claviger/once/${name}/${job.key}`)).text, /keep_ms|watched/);
  await client.once(name, '2026-0042', { keepMs: DAY }).run(() => {});
  assert.match((await client.records.get(`.claviger/once/${name}/2026-0042`)).text, /keep_ms/);
  assert.throws(() => daily(client, name, { keepMs: DAY }), /not an option/);
  assert.throws(() => client.oncePer(name, 'day', { keepMs: DAY }), /not an option/);
  for (const keepMs of [0, 36_501 * DAY, '90d'])
    assert.throws(() => client.once(name, 'k', { keepMs }), /keepMs must be/);
});

test('O19 an unwatched call deletes the note of a start, with any role', async ({ t, open, name }) => {
  const { url, has } = await serveWithRoles(t);
  const [admin, worker] = ['admin', 'lock'].map(password => open(url, { password }));
  for (const [role, client] of Object.entries({ admin, worker })) {
    const job = `${name}/${role}`;
    const keys = async () => (await admin.records.list(`.claviger/once/${job}/`)).map(({ key }) => key.split(job)[1]);
    const start = () => daily(worker, job, { timeoutMs: 0 }, 0).run(assert.fail);
    await admin.withLock(job, () => assert.rejects(start(), { name: 'LockBusyError' }));
    assert.deepEqual(await keys(), ['/.item/check/  ']);
    for (const watched of [true, false]) await daily(client, job, { watched }, 0).run(() => {});
    assert.deepEqual(await keys(), ['/1970-01-01T00:00Z']);
    await has(`${job}/.item/check`, 'holders', 0);
  }
});

test('O19 a note that cannot be written changes no outcome', async ({ t, client, open, gateway, name }) => {
  shorten(t, { NOTES_WAIT_MS: 1 });
  const denied = { status: 403, body: '{"code":"not_allowed"}' };
  const url = await gateway(({ url }, forward) => (url.includes('%20%20') ? denied : forward()));
  const start = () => daily(open(url), name, { timeoutMs: 0 }).run(assert.fail);
  const isBusy = () => assert.rejects(start(), error => error.message.startsWith(`the lock "${name}" is taken`));
  await client.withLock(name, () => isBusy().then(() => client.withLock(`${name}/.item/check`, isBusy)));
  await server.has(`${name}/.item/check`, 'holders', 0);
});
