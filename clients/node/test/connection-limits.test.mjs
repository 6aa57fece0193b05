import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { LIMIT, run, serveThrough, server, test, until } from './servers.mjs';

const times = (count, call) => Promise.all(Array.from({ length: count }, (_, index) => call(index)));

test('a call that a full server refuses has no effect, and is retried within its timeout', async ({
  t,
  open,
  name,
}) => {
  // With so few files, a server has 64 slots.
  const full = await serveThrough(['prlimit', '--nofile=320']);
  t.after(full.kill);
  const others = await times(64, async () => {
    const socket = net.connect(full.port, '127.0.0.1').on('error', () => {});
    socket.write('GET /api/v1/server HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n');
    await once(socket, 'data');
    return socket;
  });
  const client = open(full.url, { connectTimeoutMs: LIMIT });
  const calls = Promise.all([client.withLock(name, () => 'held', { timeoutMs: LIMIT }), client.records.put(name, 'a')]);
  const refused = { name: 'UnavailableError', message: /too many connections/, maybeApplied: false };
  await Promise.all([
    assert.rejects(client.tryAcquire(name), refused),
    assert.rejects(open(full.url, { connectTimeoutMs: 100 }).records.put(name, 'b'), refused),
    assert.rejects(open(full.url, { connectTimeoutMs: undefined }).records.put(name, 'c'), refused),
  ]);
  others.pop().destroy();
  assert.equal((await calls)[0], 'held');
});

for (const [kind, refuse] of Object.entries({
  "the server's refusal": () => ({ status: 503, body: '{"code": "overloaded", "message": "too many connections"}' }),
  "a proxy's 503": () => ({ status: 503 }),
  'a new connection that is closed': request => (request.socket.destroy(), { status: 502 }),
})) {
  test(`after ${kind}, a burst needs few connections`, async ({ open, gateway, name }) => {
    const sockets = new Set();
    let calls = 0;
    const client = open(
      await gateway((request, forward) => (calls++ ? (sockets.add(request.socket), forward()) : refuse(request))),
    );
    await client.records.get(name);
    await times(40, index => client.withLock(`${name}/${index}`, () => {}));
    assert(sockets.size <= 28, `${sockets.size} connections`);
  });
}

test('the extra connections of a burst close without a further call', async ({ open, gateway, name }) => {
  const sockets = new Set();
  const url = await gateway((request, forward) => {
    request.socket.server.keepAliveTimeout = 0;
    sockets.add(request.socket);
    return forward();
  });
  const client = open(url);
  await times(32, () => client.records.get(name));
  assert.equal(sockets.size, 32);
  await until(() => [...sockets].filter(each => !each.destroyed).length === 28);
});

test('the extra connections of a burst do not keep a process alive', async ({ name }) => {
  const code = `const { records } = require('claviger').connect('${server.url}');
    Promise.all(Array.from({ length: 32 }, () => records.get('${name}')))
      .then(() => setImmediate(() => console.log(process.getActiveResourcesInfo())));`;
  assert.doesNotMatch(await run(process.execPath, ['-e', code]), /Timeout|TCP/);
});
