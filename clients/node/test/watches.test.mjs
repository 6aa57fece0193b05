import assert from 'node:assert/strict';
import { server, test, warned } from './servers.mjs';

const next = async watch => (await watch.next()).value;

test('W1 a snapshot comes first, and then each change of a record', async ({ client: { records }, name }) => {
  const key = `${name} +&ä`;
  await records.put(key, '{"token":1}');
  const [below, exact] = [records.watch(key), records.watchKey(key)];
  for (const watch of [below, exact])
    assert.deepEqual(await next(watch), { type: 'snapshot', records: [await records.get(key)] });
  const version = await records.put(`${key}/b`, Uint8Array.of(255), { ttlMs: 50 });
  assert.deepEqual(await next(below), {
    type: 'put',
    record: { key: `${key}/b`, version, value: Buffer.of(255), text: '\ufffd' },
  });
  assert.deepEqual(await next(below), { type: 'removed', key: `${key}/b`, expired: true });
  await records.delete(key);
  for (const watch of [below, exact]) assert.deepEqual(await next(watch), { type: 'removed', key, expired: false });
});

test('W1 a watch of locks shows each grant and its end', async ({ client, name }) => {
  const first = await client.acquire(`${name}/a`);
  const holderOf = ({ name, token }) => ({ name, token, permits: 1, label: 'the test' });
  const watches = [client.watch(first.name), client.watchPrefix(name)];
  for (const watch of watches) assert.deepEqual(await next(watch), { type: 'snapshot', holders: [holderOf(first)] });
  const waiting = client.withLock(first.name, holderOf);
  await server.has(first.name, 'waiters', 1);
  await first.release();
  const second = await waiting;
  for (const watch of watches) {
    const changes = [];
    while (changes.length < 5) changes.push(await next(watch));
    // The server first keeps the lock ready for a waiter, under a token of its own.
    assert.deepEqual(
      changes.map(each => each.cause ?? each.type),
      ['released', 'granted', 'handed_off', 'granted', 'released'],
    );
    assert.deepEqual(
      [0, 3, 4].map(index => changes[index].holder),
      [holderOf(first), second, second],
    );
  }
});

test('W1 on an older server, each difference gives a snapshot', async ({ client, open, gateway, name }) => {
  const old = open(await gateway(({ url }, forward) => (url.includes('/changes?') ? { status: 404 } : forward())));
  const watches = [
    old.records.watch(name),
    old.records.watchKey(`${name}/a`),
    old.watchPrefix(name),
    old.watch(`${name}/a`),
  ];
  const states = async () => (await Promise.all(watches.map(next))).map(each => each.records ?? each.holders);
  assert.deepEqual(await states(), [[], [], [], []]);
  await client.records.put(`${name}/a`, 'ä');
  const record = await client.records.get(`${name}/a`);
  await client.withLock(`${name}/a`, async ({ name, token }) => {
    const holder = { name, token, permits: 1, label: 'the test' };
    assert.deepEqual(await states(), [[record], [record], [holder], [holder]]);
  });
  await client.records.delete(record.key);
  assert.deepEqual(await states(), [[], [], [], []]);
});

test('a waiting watch ends with its signal, its iterator or its client', async ({ client, name }) => {
  const controller = new AbortController();
  const watches = [client.watch(name, { signal: controller.signal }), client.watch(name), client.watch(name)];
  await Promise.all(watches.map(next));
  const waiting = watches.map(watch => watch.next());
  controller.abort();
  await assert.rejects(waiting[0], { name: 'AbortError' });
  await watches[1].return();
  assert((await waiting[1]).done);
  await client.close();
  assert((await waiting[2]).done);
});

test('W3 a watch outlasts an outage with a warning, but not a refusal', async ({ client, open, gateway, name }) => {
  let status;
  const url = await gateway((_, forward) => (status ? { status } : forward()));
  const watch = open(url, { reconnectTimeoutMs: 50 }).records.watch(name);
  await next(watch);
  status = 502;
  const changed = next(watch);
  await warned(name, /goes on trying/);
  await client.records.put(name, 'a');
  status = undefined;
  assert.equal((await changed).record.text, 'a');
  status = 401;
  await assert.rejects(next(watch), { name: 'AccessDeniedError' });
});
