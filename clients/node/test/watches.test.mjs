import assert from 'node:assert/strict';
import { server, test, until, warned } from './servers.mjs';

const next = async watch => (await watch.next()).value;

test('W1 a snapshot comes first, and then each change of a record', async ({ client: { records }, name }) => {
  const key = `${name} +&ä`;
  await records.put(key, '{"token":1}');
  const [below, exact] = [records.watch(key), records.watchKey(key)];
  for (const watch of [below, exact])
    assert.deepEqual(await next(watch), { type: 'snapshot', records: [await records.get(key)] });
  const version = await records.put(`${key}/b`, Uint8Array.of(255), { ttlMs: 50 });
  const put = await next(below);
  const { timeLeftMs } = put.record;
  assert(timeLeftMs >= 0 && timeLeftMs <= 50, String(timeLeftMs));
  assert.deepEqual(put, {
    type: 'put',
    record: { key: `${key}/b`, version, value: Buffer.of(255), text: '\ufffd', timeLeftMs },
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
    while (changes.length < 3) changes.push(await next(watch));
    assert.deepEqual(
      changes.map(each => each.cause ?? each.type),
      ['released', 'granted', 'released'],
    );
    assert.deepEqual(
      changes.map(each => each.holder),
      [holderOf(first), second, second],
    );
  }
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

test('records and changes have all fields, also in JSON', async ({ client, client: { records }, name }) => {
  const json = value => JSON.parse(JSON.stringify(value));
  const version = String(await records.put(name, 'ä'));
  const record = { key: name, version, text: 'ä', valueBase64: 'w6Q=' };
  assert.deepEqual(json([await records.get(name), await records.list(name)]), [record, [record]]);
  assert.deepEqual(json(await next(records.watch(name))), { type: 'snapshot', records: [record] });
  await records.put(name, 'b', { ifVersion: version });
  const watch = client.watch(name);
  await next(watch);
  const token = await client.withLock(name, lease => String(lease.token), { actor: 'import' });
  const holder = { name, token, permits: 1, label: 'the test', actor: 'import' };
  assert.deepEqual(json(await next(watch)), { type: 'granted', holder });
  const { heldMs, ...ended } = json(await next(watch));
  assert.deepEqual([ended, typeof heldMs], [{ type: 'ended', holder, cause: 'released', free: true }, 'number']);
});

test('W8 a watch is current from its snapshot on, except from a failure until it has caught up', async ({
  client,
  open,
  gateway,
  name,
}) => {
  let status;
  const url = await gateway((_, forward) => (status ? { status } : forward()));
  const watch = open(url).records.watch(name);
  assert.equal(watch.isCurrent, false);
  await next(watch);
  assert.deepEqual([watch.isCurrent, watch.isPartial], [true, false]);
  status = 502;
  const changed = next(watch);
  await until(() => !watch.isCurrent);
  for (const value of 'ab') await client.records.put(name, value);
  status = undefined;
  assert.deepEqual([(await changed).record.text, watch.isCurrent], ['a', false]);
  assert.deepEqual([(await next(watch)).record.text, watch.isCurrent], ['b', true]);
  await watch.return();
  assert.equal(watch.isCurrent, false);
});

test('W7 a watch waits for a busy server, also for its first snapshot, but not for an absent one', async ({
  open,
  gateway,
  name,
}) => {
  const faults = ['overloaded', 'broken', 'overloaded', 'broken'];
  const url = await gateway(async (_, forward, response) => {
    const fault = faults.shift();
    if (fault === 'broken') return new Promise(() => response.writeHead(200).write('{', () => response.destroy()));
    if (fault) return { status: 503, body: '{"code":"overloaded"}' };
    const answer = await forward();
    return { ...answer, body: JSON.stringify({ ...JSON.parse(answer.body), partial: true }) };
  });
  const watch = open(url, { connectTimeoutMs: 1 }).records.watch(name);
  assert.deepEqual([await next(watch), watch.isPartial], [{ type: 'snapshot', records: [] }, true]);
  const absent = open(await gateway(() => ({ status: 502 })), { connectTimeoutMs: 1 });
  await assert.rejects(next(absent.watch(name)), { name: 'UnavailableError' });
});

test('a watch warns when it outgrows a snapshot', async ({ client: { records }, name }) => {
  const watch = records.watch(name);
  await next(watch);
  for (let each = 0; each < 11; each++) {
    await records.put(`${name}/${each}`, Buffer.alloc(384 << 10), { ttlMs: 600_000 });
    await next(watch);
  }
  await warned(name, /has grown beyond/);
});

test('W8: a watch warns if the server refuses only its waiting calls', async ({ open, gateway, name }) => {
  const full = { status: 503, body: '{"code": "overloaded", "message": "too many calls are waiting"}' };
  const url = await gateway((request, forward) => (request.url.endsWith('wait=0') ? forward() : full));
  const watch = open(url, { reconnectTimeoutMs: 100 }).watch(name);
  await watch.next();
  const next = watch.next();
  await warned(name, /too many calls are waiting/);
  await Promise.all([watch.return(), next]);
});
