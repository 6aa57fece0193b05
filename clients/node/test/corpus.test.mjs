// Programs in the shapes of public code, which show when a lock ends.
import assert from 'node:assert/strict';
import { createWriteStream } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { outputOf, program } from './programs.mjs';
import { folder, server, test, warningsOf } from './servers.mjs';

const isFree = async name => (await server.state(name)).holders.length === 0;
/** Shortens the 30 s after which a wait may be a deadlock. */
const IMPATIENT = {
  first: "(await import('node:module')).createRequire(process.cwd() + '/')('./dist/times.js').LONG_WAIT_MS = 200;",
};

test('O43 withLock takes an array of names in one order', async ({ client, name }) => {
  const [a, b] = [`${name}/a`, `${name}/b`];
  let count = 0;
  const transfer = async leases => {
    count = (await sleep(5, count)) + 1;
    return leases.map(lease => lease.name);
  };
  const arrays = [
    [a, b],
    [b, a],
    [b, a, b],
    [a, b],
  ];
  assert.deepEqual(await Promise.all(arrays.map(names => client.withLock(names, transfer))), arrays);
  assert.equal(count, 4);
  await client.withLock(b, async () => {
    await assert.rejects(client.withLock([b, a], assert.fail, { timeoutMs: 50, atLeastMs: 60_000 }), {
      name: 'LockBusyError',
    });
    await assert.rejects(client.withLock([b, a], assert.fail), { code: 'deadlock' });
    assert(await isFree(a));
  });
  const revoke = async ([lease]) => {
    await server.revoke(b);
    while (lease.valid) await sleep(20);
  };
  await assert.rejects(client.withLock([b, a], revoke), { name: 'LockLostError' });
  for (const wrong of [[], [a, 7], [a, ''], Array(257).fill(a)])
    await assert.rejects(client.withLock(wrong, assert.fail), /name/);
  assert((await isFree(a)) && (await isFree(b)));
});

test("E1 until: 'block' hands returned work to the caller", async ({ client, name }) => {
  const open = () => createWriteStream(`${folder()}/log`);
  for (const until of ['block', 'ttl']) {
    (await client.withLock(name, open, { until })).end();
    (await client.pool(`${name}/pool`, ['a']).withItem(open, { until })).end();
    assert((await isFree(name)) && (await isFree(`${name}/pool`)));
  }
  await assert.rejects(client.acquire(name, { until: 'commit' }), /put the transaction inside/);
  assert.throws(() => client.once(name, 'v1', { until: 'ttl' }), /until/);
});

test('E3 a lease that ends with its ttl needs no release, and only renew extends it', async ({ client, name }) => {
  const options = { ttlMs: 2000, until: 'ttl' };
  const pool = client.pool(`${name}/pool`, ['a']);
  const leases = [await client.tryAcquire(name, options), await pool.acquire(options)];
  await sleep(300);
  for (const lease of leases) {
    const before = lease.remainingMs;
    await lease.renew();
    assert(lease.remainingMs > before);
  }
  await Promise.all([client.withLock(name, () => {}), pool.withItem(() => {})]);
  for (const lease of leases)
    await assert.rejects(lease.renew(), { name: 'LockLostError', message: /its ttl has passed/ });
  assert.deepEqual(warningsOf(name), []);
});

test('E3 renew reports a revocation, a release and a refusal', async ({ open, gateway, name }) => {
  let refuses = true;
  const client = open(
    await gateway(({ url }, forward) => (refuses && url.endsWith('/renew') ? { status: 403 } : forward())),
  );
  const lease = await client.acquire(name, { ttlMs: 600_000, until: 'ttl' });
  await assert.rejects(lease.renew(), { name: 'RejectedError', message: /cannot renew/ });
  refuses = false;
  await server.revoke(name);
  await assert.rejects(lease.renew(), { name: 'LockLostError', message: /revoked/ });
  await assert.rejects((await client.withLock(`${name}/b`, released => released)).renew(), /was released/);
});

test('E3 such a lease outlasts its client and its process', async ({ name }) => {
  const code = `const options = { ttlMs: 600_000, until: 'ttl' };
    const [kept, released] = [await client.acquire(name, options), await client.acquire(name + '/released', options)];
    await client.pool(name + '/pool', ['a']).acquire(options);
    await kept.renew();
    await client.close({ timeoutMs: 600_000 });
    kept.check();
    await released.release();`;
  assert.equal(await outputOf(program(name, code)), '');
  assert.deepEqual(await Promise.all(['', '/pool/.item/a', '/released'].map(each => isFree(name + each))), [
    false,
    false,
    true,
  ]);
});

test('E4 a lease ends once it is both garbage and past its limit', async ({ name }) => {
  const code = `const slow = await client.acquire(name + '/slow', { atMostMs: 1 });
    // A middleware whose caller has disconnected, a daemon, and work that has dropped its lease.
    for (const [key, atMostMs] of [['/cart', 700], ['/daemon', undefined], ['/early', 600_000]])
      await client.acquire(name + key, { atMostMs }).then(() => {});
    const collector = setInterval(gc, 100);
    await client.withLock(name + '/cart', () => clearInterval(collector));
    for (const key of ['/slow', '/daemon', '/early']) assert.equal(await client.tryAcquire(name + key), undefined, key);
    assert(!slow.valid);`;
  assert.match(await outputOf(program(name, code)), /cart" stays taken until its atMostMs has passed/);
});

test('O43 a nested request that the stack does not show is refused after a long wait', async ({ name }) => {
  const code = `// Like a transaction of Knex or a queue of p-limit, this settles a promise of its own from a callback.
    const transaction = work => new Promise((resolve, reject) => setImmediate(() => work().then(value => resolve(value), error => reject(error))));
    async function using(inner) {
      await using lease = await client.acquire(name + '/using');
      await inner?.();
    }
    const nested = client.withLock(name, () => transaction(() => client.withLock(name, assert.fail)));
    await Promise.all([nested, using(using)].map(call => assert.rejects(call, { code: 'deadlock', message: /timeoutMs/ })));`;
  assert.equal(await outputOf(program(name, code, IMPATIENT)), '');
});

test('O43 unrelated handlers, and a request with a timeout, outlast that wait', async ({ name }) => {
  const code = `async function handle(ms) {
      await using lease = await client.acquire(name);
      await sleep(ms);
    }
    let later;
    const start = () => sleep(1000, void (later = client.withLock(name + '/b', () => {}, { timeoutMs: 60_000 })));
    await Promise.all([handle(1200), sleep(300).then(() => handle(1)), client.withLock(name + '/b', start)]);
    await later;`;
  await outputOf(program(name, code, IMPATIENT));
});

test('O43 each other wait that may never end causes a warning', async ({ name }) => {
  const code = `const { createWriteStream } = await import('node:fs');
    const held = { a: Promise.withResolvers(), b: Promise.withResolvers() };
    const inOrder = (first, second) => client.withLock(name + first, async () => {
      held[first].resolve();
      await held[second].promise;
      await client.acquire(name + second);
    });
    void [inOrder('a', 'b'), inOrder('b', 'a'), client.withLock(name + '/file', () => createWriteStream('/dev/null'))];
    const lease = await client.acquire(name + '/lease');
    void client.acquire(lease.name);
    let warnings = 0;
    process.on('warning', () => ++warnings === 4 && process.exit(0));`;
  const output = await outputOf(program(name, code, IMPATIENT));
  for (const warning of [/a", while this process holds "\S+b"/, /lease", while this process holds it/, /file stream/])
    assert.match(output, warning);
});
