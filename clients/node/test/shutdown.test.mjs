import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { LIMIT, aborted, server, test, warned, warningsOf } from './servers.mjs';

test('a running job takes locks, items and jobs during a shutdown, however short its time', async ({ open, name }) => {
  for (const timeoutMs of [LIMIT, 0]) {
    const client = open();
    let closed;
    const { text } = await client.once(name, `v${timeoutMs}`, { attempts: 1 }).run(async () => {
      await client.withLock(`${name}/row`, async lease => {
        closed = client.close({ timeoutMs });
        if (timeoutMs === 0) await closed;
        lease.check();
      });
      await client.pool(`${name}/pool`, ['a']).withItem(guard => client.records.put(name, 'a', { guard }));
      return (await client.once(`${name}/step`, `v${timeoutMs}`).run(() => 'done')).text;
    });
    assert.equal(text, 'done');
    await closed;
    assert.equal(warningsOf(name).length, timeoutMs ? 0 : 1);
    await assert.rejects(client.withLock(name, assert.fail), /closed/);
  }
  await warned(name, /the job ".*" still runs/);
});

test('holders finish during a shutdown, also while they wait for another lock', async ({ client, open, name }) => {
  const other = await open().acquire(`${name}/inner`);
  const lease = await client.acquire(`${name}/lease`);
  const work = client.withLock(name, async guard => {
    await client.withLock(other.name, () => client.records.put(name, 'a', { guard }));
    return guard.signal.aborted;
  });
  await server.has(other.name, 'waiters', 1);
  const closed = client.close({ timeoutMs: LIMIT });
  await other.release();
  assert.equal(await work, false);
  await client.withLock(name, () => client.records.put(name, 'b', { guard: lease }));
  await lease.release();
  await closed;
  assert.deepEqual(warningsOf(name), []);
});

test('a shutdown withdraws stand-bys at once, and the other waiters after the work', async ({ client, open, name }) => {
  const other = await open().acquire(name);
  const [standBy, waiter] = [client.oncePer(name, 'month').run(assert.fail), client.withLock(name, assert.fail)].map(
    each => assert.rejects(each, /closed/),
  );
  await server.has(name, 'waiters', 2);
  const lease = await client.acquire(`${name}/work`);
  await client.once(`${name}/running`, 'v1').run(async () => {
    void client.close({ timeoutMs: LIMIT });
    await server.has(name, 'waiters', 1);
  });
  await standBy;
  await assert.rejects(client.once(`${name}/new`, 'v1').run(assert.fail), /closed/);
  await lease.release();
  await waiter;
  await server.has(name, 'waiters', 0);
  await other.release();
  assert.deepEqual(await open().records.list(`.claviger/once/${name}/new/`), []);
});

test('after the time of a shutdown, only work that was told to stop has failed', async ({ open, name }) => {
  const [deaf, told, owner] = [open(), open(), open()];
  const finished = deaf.withLock(name, async guard => {
    guard.check();
    await deaf.close({ timeoutMs: 0 });
    await deaf.records.put(name, 'a', { guard });
    return 'paid';
  });
  assert.equal(await finished, 'paid');
  await warned(name, /the work under the lock ".*" still runs/);
  const stopped = told.withLock(name, ({ signal }) => (void told.close({ timeoutMs: 1 }), aborted(signal)));
  await assert.rejects(stopped, { name: 'LockLostError', message: /told to stop: the client was closed/ });
  const lease = await owner.acquire(name);
  await owner.close({ timeoutMs: 0 });
  await warned(name, /the lease of ".*" is not released/);
  await lease.release();
});

test('a lease that outlasts its client is renewed until its release', async ({ open, name }) => {
  const leases = [];
  for (const abort of [false, true]) {
    const client = open();
    leases.push(await client.acquire(`${name}/${abort}`, { ttlMs: 3000 }));
    await client.close({ timeoutMs: 0, abort });
  }
  await sleep(3500);
  for (const lease of leases) {
    assert.equal(await open().tryAcquire(lease.name), undefined);
    await lease.release();
  }
});

const TOLD_TO_STOP = { name: 'LockLostError', message: /told to stop: the client was closed/ };

test('stopped work gets more than a second, unless the timeout is very short or long', async ({ open, name }) => {
  const stops = async timeoutMs => {
    const [client, events] = [open(), []];
    let closed;
    const work = client.withLock(`${name}/${timeoutMs}`, async ({ signal }) => {
      closed = client.close({ timeoutMs }).then(() => events.push('closed'));
      await aborted(signal);
      await sleep(1500);
      events.push('saved');
    });
    await assert.rejects(work, TOLD_TO_STOP);
    await closed;
    return events.join();
  };
  assert.deepEqual(await Promise.all([3000, 100, 5001].map(stops)), ['saved,closed', 'closed,saved', 'closed,saved']);
});

test('abort signals all holders at once, also in a second call, and waits for them', async ({ open, name }) => {
  for (const isSecond of [false, true]) {
    const client = open();
    const lease = await client.acquire(`${name}/lease`);
    let closed;
    const work = client.pool(name, ['a']).withItem(async ({ signal }) => {
      if (isSecond) void client.close({ timeoutMs: LIMIT });
      closed = client.close({ timeoutMs: LIMIT, abort: true });
      await client.records.put(name, `${signal.aborted} ${lease.signal.aborted} ${isSecond}`);
    });
    await assert.rejects(work, TOLD_TO_STOP);
    assert.equal((await open().records.get(name)).text, `true true ${isSecond}`);
    await assert.rejects(client.withLock(name, assert.fail), /closed/);
    await assert.rejects(lease.release(), TOLD_TO_STOP);
    await closed;
  }
  assert.deepEqual(warningsOf(name), []);
  await assert.rejects(open().close({ abort: 'yes' }), /abort must be true or false/);
});

test('abort spares a job and the locks that it may have taken, but not an older leader', async ({ client, name }) => {
  const leader = await client.acquire(`${name}/leader`);
  let closed, younger;
  const { text } = await client.once(name, 'v1', { attempts: 1 }).run(async attempt => {
    younger = await client.acquire(`${name}/younger`);
    closed = client.close({ timeoutMs: LIMIT, abort: true });
    return client.withLock(`${name}/row`, row => [leader, attempt, younger, row].map(of => of.signal.aborted).join());
  });
  assert.equal(text, 'true,false,false,false');
  for (const lease of [leader, younger]) await assert.rejects(lease.release(), TOLD_TO_STOP);
  await closed;
});

test('abort reaches a leader when the older job has ended, although a younger one runs', async ({ client, name }) => {
  const begin = job =>
    new Promise(began => {
      const outcome = client.once(`${name}/${job}`, 'v1').run(() => new Promise(end => began(() => (end(), outcome))));
    });
  const [endOlder, leader, endYounger] = [await begin('older'), await client.acquire(name), await begin('younger')];
  const closed = client.close({ timeoutMs: LIMIT, abort: true });
  await endOlder();
  assert(leader.signal.aborted);
  await assert.rejects(leader.release(), TOLD_TO_STOP);
  assert((await endYounger()).ran);
  await closed;
});
