import assert from 'node:assert/strict';
import { AttemptsExhaustedError, LockBusyError, LockLostError } from 'claviger';
import { ofHour, ofPeriod } from '../dist/occurrences.js';
import { Zone } from '../dist/zones.js';
import { PACKAGE, aborted, run, server, test, warned } from './servers.mjs';

const python = (code, ...words) =>
  run('python3', ['-Bc', `import claviger, sys\n${code}`, ...words], {
    env: { PYTHONPATH: `${PACKAGE}/../python/src`, CLAVIGER_URL: server.url },
  });

test('O1 one caller runs a job, and Python and Java see its success', async ({ client, open, name }) => {
  const outcomes = await Promise.all(
    [client, client, open()].map(each => each.once(name, 'v/4%').run(() => '???>>>ä')),
  );
  assert.deepEqual(outcomes.map(each => each.ran).sort(), [false, false, true]);
  assert(outcomes.every(each => each.text === '???>>>ä'));
  assert.equal(
    await python('print(claviger.connect().once(sys.argv[1], "v/4%").run(lambda _: "again").text)', name),
    '???>>>ä',
  );
  assert.equal(await server.command('run', '--once', 'v/4%', name, '--', 'echo', 'again'), '');
});

test('O7 a scheduled time has the key of the command line', async ({ client, name }) => {
  await server.command('run', '--once-per', '0 0 1 1 *', name, '--', 'true');
  const [start, next] = [0, 1].map(later => new Date(new Date().getFullYear() + later, 0));
  assert.equal((await client.onceAt(name, start, next).run(assert.fail)).ran, false);
});

test('O5 periods are those of Python, also around daylight saving and the new year', async () => {
  const zones = [
    'UTC',
    'Europe/Paris',
    'America/Havana',
    'America/Santiago',
    'Australia/Lord_Howe',
    'Pacific/Kiritimati',
    'America/St_Johns',
  ];
  const lines = await python(
    `import datetime, zoneinfo
for zone in map(zoneinfo.ZoneInfo, sys.argv[1:]):
  for now in range(1577500000, 1610000000, 160000):
    for period in ("hour", "day", "week", "month"):
      it = claviger._occurrences.of_period(period, datetime.datetime.fromtimestamp(now, zone), zone)
      print(zone, period, now, it.key, *(int(1000 * each) for each in (it.start, it.next, it.due, it.retention)))`,
    ...zones,
  );
  const named = Object.fromEntries(zones.map(zone => [zone, Zone.named(zone)]));
  for (const line of lines.split('\n')) {
    const [zone, period, now] = line.split(' ');
    const { key, start, next, due, retentionMs } =
      period === 'hour' ? ofHour(1000 * now) : ofPeriod(period, 1000 * now, named[zone]);
    assert.equal([zone, period, now, key, start, next, due, retentionMs].join(' '), line);
  }
});

test('O2 O6 O10 failures use up the attempts, until the run is forgotten', async ({ client, name }) => {
  const job = client.once(name, 'v1');
  await assert.rejects(
    job.run(() => job.forget()),
    /is running/,
  );
  await assert.rejects(
    job.run(() => (function* () {})()),
    /has not run/,
  );
  await assert.rejects(
    client.once(name, 'v1', { atMostMs: 2000 }).run(({ signal }) => aborted(signal)),
    LockLostError,
  );
  await assert.rejects(job.run(assert.fail), AttemptsExhaustedError);
  assert.equal(await job.forget(), true);
  assert.equal((await job.run(({ number }) => `attempt ${number}`)).text, 'attempt 1');
});

test('O3 a job that is cancelled before its start uses no attempt', async ({ client, open, gateway, name }) => {
  const controller = new AbortController();
  const url = await gateway((request, forward) => {
    if (request.headers['claviger-fence']) controller.abort();
    return forward();
  });
  await assert.rejects(open(url).oncePer(name, 'month', { signal: controller.signal }).run(assert.fail), {
    name: 'AbortError',
  });
  assert.deepEqual(await client.records.list(`.claviger/once/${name}/`), []);
});

test('O4 no signal, close, release, full disk or odd result hides a success', async ({
  client,
  open,
  gateway,
  name,
}) => {
  let refusals = 0;
  const full = { status: 507, body: '{"code":"disk_full"}' };
  const other = open(
    await gateway((request, forward) => (request.method === 'PUT' && refusals-- > 0 ? full : forward())),
  );
  const controller = new AbortController();
  await other.once(name, 'v1', { signal: controller.signal }).run(async ({ lease }) => {
    controller.abort();
    await other.close({ timeoutMs: 0 });
    await lease.release();
    refusals = 1;
    return { rows: 3 };
  });
  assert.equal((await client.once(name, 'v1').run(assert.fail)).ran, false);
  await warned(name, /result is not kept/);
});

test('O8 a scheduled caller waits for one gap, and still finds a success', async ({ client, name }) => {
  const at = second => client.onceAt(name, new Date(1000 * second), new Date(1000 * second + 1000));
  await at(1).run(() => 'done');
  const [done] = await client.withLock(name, () =>
    Promise.all([at(1).run(assert.fail), assert.rejects(at(2).run(assert.fail), LockBusyError)]),
  );
  assert.deepEqual([done.key, done.text], ['1970-01-01T00:00:01Z', 'done']);
});

test('O9 O13 the server reads the summary, and another schedule gives a warning', async ({ client, name }) => {
  const { key } = await client.oncePer(name, 'month', { zone: 'Europe/Paris' }).run(() => {});
  assert(await client.records.delete(`.claviger/once/${name}/${key}`));
  const [{ state, schedule, zone }] = (await server.admin('job-states', { name })).jobs;
  assert.deepEqual([state, schedule, zone], ['ok', 'month', 'Europe/Paris']);
  await client.oncePer(name, 'day', { watched: false }).run(() => {});
  await warned(name, /had "month in Europe\/Paris"/);
  assert.equal(await client.records.get(`.claviger/once/${name}/ `), undefined);
});

test('a damaged record stops the job, and a mistaken key gives a warning', async ({ client, name }) => {
  await client.records.put(`.claviger/once/${name}/v1`, 'format=2');
  await assert.rejects(client.once(name, 'v1').run(assert.fail), /newer version/);
  for (const key of ['day', '${VERSION}', 'v42\n', `v${undefined}`, '"v42"']) {
    client.once(name, key);
    await warned(`the key ${JSON.stringify(key)} of`, /never|also runs/);
  }
});
