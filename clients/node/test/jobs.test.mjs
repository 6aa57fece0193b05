import assert from 'node:assert/strict';
import { AttemptsExhaustedError, LockBusyError, LockLostError, connect } from 'claviger';
import { ofHour, ofPeriod } from '../dist/occurrences.js';
import { Zone } from '../dist/zones.js';
import { PACKAGE, aborted, run, server, test, until, warned, warningsOf } from './servers.mjs';

const python = (code, ...words) =>
  run('python3', ['-Bc', `import claviger, sys\n${code}`, ...words], {
    env: { PYTHONPATH: `${PACKAGE}/../python/src`, CLAVIGER_URL: server.url },
  });

const startOf = name => `.claviger/once/${name}/  `;
const fieldsOf = async (client, key) => Object.fromEntries(new URLSearchParams((await client.records.get(key)).text));
const HOUR = 3_600_000;
const hourly = (client, name, options, start = new Date().setMilliseconds(0)) =>
  client.onceAt(name, new Date(start), new Date(start + HOUR), options);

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
    job.run(() => JSON.parse('{')),
    SyntaxError,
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
  assert.deepEqual(
    (await client.records.list(`.claviger/once/${name}/`)).map(each => each.key),
    [startOf(name)],
  );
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
    return new Map();
  });
  assert.equal((await client.once(name, 'v1').run(assert.fail)).ran, false);
  await warned(name, /result is not kept/);
});

test('O8 a scheduled caller waits for one gap, and still finds a success', async ({ client, name }) => {
  const at = second => client.onceAt(name, new Date(1000 * second), new Date(1000 * second + 1000));
  await at(1).run(() => 'done');
  const lease = await client.acquire(name);
  const [done] = await Promise.all([at(1).run(assert.fail), assert.rejects(at(2).run(assert.fail), LockBusyError)]);
  await lease.release();
  assert.deepEqual([done.key, done.text], ['1970-01-01T00:00:01Z', 'done']);
});

test('O9 O13 the server reads the summary, and another schedule gives a warning', async ({ client, name }) => {
  const { key } = await client.oncePer(name, 'month', { zone: 'Europe/Paris' }).run(() => {});
  assert(await client.records.delete(`.claviger/once/${name}/${key}`));
  const [{ state, schedule, zone }] = (await server.admin('job-states', { name })).jobs;
  assert.deepEqual([state, schedule, zone], ['ok', 'month', 'Europe/Paris']);
  await client.oncePer(name, 'day', { watched: false }).run(() => {});
  await warned(name, /had "month in Europe\/Paris"/);
  for (const key of [`.claviger/once/${name}/ `, startOf(name)]) assert.equal(await client.records.get(key), undefined);
});

test('O47 a start records the runs that were missed since the last success', async ({ client, name }) => {
  const now = Date.now() - (Date.now() % 60_000);
  const at = hours => client.onceAt(name, new Date(now + hours * 3_600_000), new Date(now + (hours + 1) * 3_600_000));
  const missed = async () => (await server.admin('job-states', { name })).jobs[0].missed_runs;
  for (const hours of [-4, -3]) await at(hours).run(() => {});
  assert.equal(await missed(), 0);
  await at(0).run(() => {});
  assert.equal(await missed(), 1);
  for (const hours of [-2, -1]) await at(hours).run(() => {});
  assert.equal(await missed(), 0);
});

test('a damaged record stops the job', async ({ client, name }) => {
  await client.records.put(`.claviger/once/${name}/v1`, 'format=2');
  await assert.rejects(client.once(name, 'v1').run(assert.fail), /newer version/);
});

test('O44 a schedule is no key, but data that resembles one is', ({ client, name }) => {
  for (const key of ['0 3 * * *', '0 0 3 ? * MON', '@daily']) assert.throws(() => client.once(name, key), /onceAt/);
  for (const key of ['@emily', '1 2 3 4 5', '3 * 4 = 12']) assert.doesNotThrow(() => client.once(name, key));
});

test('O44 a key with the text of a missing value is refused, and data that resembles it is not', async ({
  client,
  name,
}) => {
  const [missing, date] = [undefined, new Date(NaN)];
  for (const key of [
    `${missing}`,
    `v${missing}`,
    `${missing}/7`,
    `order ${{}}`,
    `${date}`,
    `v${+date}`,
    `day-${+date}-${+date}`,
    `INV-${+date}`,
    `${missing}T03`,
  ])
    assert.throws(() => client.once(name, key), /the text of a missing value/, key);
  for (const key of ['undefined behaviour', 'NaNoWriMo', 'x7-NaN_Qk2', 'banaNaN', '[objection]'])
    client.once(name, key);
  assert.deepEqual(warningsOf(name), []);
  for (const key of ['v42\n', '"v42"']) {
    client.once(name, key);
    await warned(`the key ${JSON.stringify(key)} of`, /also runs/);
  }
});

test('plain data that a task returns reaches every caller as JSON', async ({ client, name }) => {
  const job = client.once(name, 'v1');
  await job.run(() => ({ rows: [1n, 2], at: new Date(0) }));
  assert.deepEqual(JSON.parse((await job.run(assert.fail)).text), { rows: ['1', 2], at: '1970-01-01T00:00:00.000Z' });
});

test('O19 a start that never gets its lock makes the job known to the check', async ({ client, name }) => {
  const job = hourly(client, name, { timeoutMs: 0 }, Date.UTC(2020, 0));
  await client.withLock(name, () => assert.rejects(job.run(assert.fail), LockBusyError));
  assert.equal((await fieldsOf(client, startOf(name))).key, '2020-01-01T00:00Z');
  await assert.rejects(server.command('once check', '--json', name), ({ stdout }) => {
    assert.equal(JSON.parse(stdout).jobs[0].state, 'overdue');
    return true;
  });
});

test('O12 a start that cannot be written keeps no job from running', async ({ open, gateway, name }) => {
  for (const status of [403, 503]) {
    const url = await gateway(({ url }, forward) => (/%2F%20%20(?!%20)/.test(url) ? { status } : forward()));
    assert((await hourly(open(url), `${name}/${status}`).run(() => {})).ran);
  }
  assert.deepEqual(warningsOf(name), []);
});

test('O11 a tolerance delays the time at which a job is overdue', async ({ client, name }) => {
  const start = new Date().setMilliseconds(0) - 2 * HOUR;
  const states = [];
  for (const toleranceMs of [undefined, 2 * HOUR]) {
    await hourly(client, `${name}/${toleranceMs}`, { toleranceMs }, start).run(() => {});
    states.push((await server.admin('job-states', { name: `${name}/${toleranceMs}` })).jobs[0].state);
  }
  assert.deepEqual(states, ['overdue', 'ok']);
  await client.oncePer(name, 'hour', { toleranceMs: 60_000 }).run(() => {});
  const { due_ms: due, next_ms: next } = await fieldsOf(client, startOf(name));
  assert.equal(due - next, HOUR + 60_000);
  assert.throws(() => hourly(client, name, { toleranceMs: 0 }), /toleranceMs must be from 1/);
  assert.throws(() => client.once(name, 'v1', { toleranceMs: 1 }), /not an option/);
});

test('a scheduled start outlasts an outage with its key, unless it has a limit', async ({ t, open, gateway, name }) => {
  let [status, refused] = [502, '/'];
  const url = await gateway((request, forward) => (status && request.url.includes(refused) ? { status } : forward()));
  const client = connect(url);
  t.after(() => client.close());
  const job = hourly(client, name, { timeoutMs: 1 });
  const impatient = open(url, { connectTimeoutMs: 100 });
  const outcomes = [job, impatient.oncePer(`${name}/monthly`, 'month')].map(each => each.run(() => {}));
  const ends = [
    client.oncePer(`${name}/limited`, 'month', { timeoutMs: 1 }),
    client.onceAt(`${name}/frequent`, new Date(0), new Date(1000)),
    client.once(`${name}/keyed`, 'v1'),
  ];
  await Promise.all(ends.map(each => assert.rejects(each.run(assert.fail), { name: 'UnavailableError' })));
  await warned(`"${name}" keeps`, /s more$/);
  await warned(`${name}/monthly`, /keeps its key.*timeoutMs/);
  // If the lock came back first, the run would make the record of the start unnecessary.
  refused = '/requests/';
  await until(() => client.records.get(startOf(name)));
  status = undefined;
  const [{ ran, key }, monthly] = await Promise.all(outcomes);
  assert.deepEqual([ran, key, monthly.ran], [true, job.key, true]);
  assert.equal((await fieldsOf(client, startOf(name))).key, key);
  [status, refused] = [401, '/'];
  await assert.rejects(hourly(client, name).run(assert.fail), { name: 'AccessDeniedError' });
});

test('O3 an attempt that an outage has kept from starting is not counted', async ({ t, gateway, name }) => {
  let hasLost = false;
  const url = await gateway(async (request, forward) => {
    const answer = await forward();
    if (request.headers['claviger-fence'] && !hasLost) {
      hasLost = true;
      await server.command('unlock', name, '--all', '--now');
    }
    return answer;
  });
  const client = connect(url, { connectTimeoutMs: 60_000 });
  t.after(() => client.close());
  assert.equal((await hourly(client, name, { attempts: 1 }).run(({ number }) => number)).text, '1');
});

test('O3 a job does not start if its summary shows that the lock is lost', async ({ open, gateway, name }) => {
  let writes = 0;
  const url = await gateway((request, forward) =>
    request.headers['claviger-fence'] && ++writes === 2
      ? { status: 412, body: '{"code": "not_holding", "message": "the guard is not held"}' }
      : forward(),
  );
  const job = open(url).oncePer(name, 'month', { attempts: 1, timeoutMs: 0 });
  await assert.rejects(job.run(assert.fail), { code: 'not_holding' });
  assert.equal((await job.run(({ number }) => number)).text, '1');
});

test('O18 odd fields of another client are cut, and harm no later run', async ({ client, name }) => {
  const [long, prefix] = ['x'.repeat(190_000), `.claviger/once/${name}/`];
  const run = `format=1&state=succeeded&attempts=1&host=${long}&token=1&started_ms=0&schedule=${long}&scheduled_ms=0&next_ms=1&due_ms=1`;
  await client.records.put(`${prefix} `, String(new URLSearchParams({ format: 1, run_key: 'old', run })));
  await assert.rejects(
    hourly(client, name).run(() => JSON.parse('{')),
    SyntaxError,
  );
  const { text } = await client.records.get(`${prefix} `);
  assert(text.length < 3000 && text.includes('success_key=old'), text.slice(0, 300));
  await client.records.put(
    `${prefix}v1`,
    `format=1&state=failed&attempts=${'9'.repeat(300_000)}&host=a&token=1&started_ms=0`,
  );
  await assert.rejects(client.once(name, 'v1').run(assert.fail), /damaged/);
});

test('O3: a start that is interrupted twice uses no attempt', async ({ open, gateway, name }) => {
  let writes = 0;
  // Only the first write arrives. Its withdrawal, the second write and the withdrawal of that do not.
  const url = await gateway(async (request, forward) => {
    if (request.method === 'GET' || !request.url.includes('/record?') || ++writes > 4) return forward();
    if (writes === 1) await forward();
    return { status: 412, body: '{"code": "not_holding", "message": "the guard is not held"}' };
  });
  const [scheduled, next] = [0, 86_400].map(seconds => new Date(1000 * (Math.floor(Date.now() / 1000) + seconds)));
  const job = open(url).onceAt(name, scheduled, next, { attempts: 1, watched: false });
  assert.equal((await job.run(attempt => `attempt ${attempt.number}`)).text, 'attempt 1');
});
