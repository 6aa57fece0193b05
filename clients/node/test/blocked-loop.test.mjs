// The worker thread, which renews a lock while the event loop is blocked.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { outputOf, program } from './programs.mjs';
import { command, folder, freePort, serve, server, test, until } from './servers.mjs';

test('S7 each kind of holder keeps its lock while execSync outlasts its ttl', async ({ name }) => {
  const code = `const { execSync } = await import('node:child_process');
    const options = { ttlMs: 5000 }, lease = await client.acquire(name + '/lease', options);
    const { ran } = await client.once(name, 'v1', options).run(attempt =>
      client.pool(name + '/pool', ['a']).withItem(item =>
        client.withLock(name + '/work', work => {
          execSync('sleep 8');
          for (const each of [lease, attempt.lease, item, work]) each.check();
        }, options), options));
    await lease.release();
    assert(ran);`;
  assert.equal(await outputOf(program(name, code)), '');
});

test('S7 the worker renews the grants of a full batch, and those that come after a pause', async ({ name }) => {
  const code = `const { execSync } = await import('node:child_process');
    const leases = [];
    for (let number = 0; number < 44; number++) {
      if (number >= 40) await new Promise(resolve => setTimeout(resolve, 90 * (number - 39)));
      const lease = await client.acquire(name + '/' + number, { ttlMs: 5000 });
      if (number % 3) leases.push(lease);
      else await lease.release();
    }
    execSync('sleep 6');
    for (const each of leases) each.check();
    for (const each of leases) await each.release();`;
  assert.equal(await outputOf(program(name, code)), '');
});

test('L7 the worker passes over a server that is down', async ({ gateway, name }) => {
  let calls = 0;
  const failing = await gateway((_, forward) => (calls++ ? { status: 503 } : forward()));
  const env = { CLAVIGER_URL: `${failing},http://127.0.0.1:${await freePort()},${server.url}` };
  await outputOf(program(name, 'await client.withLock(name, () => block(6000), { ttlMs: 5000 });', { env }));
});

test('O10 a hung process keeps its lock beyond atMostMs, and loses it to a revocation', async ({ client, name }) => {
  const code = `const work = ({ signal }) => { console.log('held'); while (!signal.aborted) block(20); block(Infinity); };
    await client.withLock(name, work, { ttlMs: 4000, atMostMs: 500 });`;
  const child = program(name, code);
  await until(() => child.output);
  await sleep(5000);
  assert.equal(await client.tryAcquire(name), undefined);
  await server.revoke(name);
  await client.withLock(name, () => child.kill('SIGKILL'));
});

test('S7 a blocked holder without a server finds its loss by the clock', async ({ gateway, name }) => {
  const url = await gateway(({ url }, forward) => (url.endsWith('/renew') ? { status: 503 } : forward()));
  const code = `await assert.rejects(client.withLock(name, lease => { while (lease.valid) block(20); }, { ttlMs: 3000 }),
    /no renewal was confirmed/);`;
  assert.match(
    await outputOf(program(name, code, { env: { CLAVIGER_URL: url } })),
    /ClavigerWarning: the worker thread cannot renew .*503/,
  );
});

test("S7 the worker trusts the CAs of the application's thread", async ({ t, name }) => {
  const dir = folder();
  await command('certs', 'init', '--dir', dir, '127.0.0.1');
  const secure = await serve(`--tls-cert=${dir}/server.pem`, `--tls-key=${dir}/server-key.pem`);
  t.after(secure.kill);
  const code = key => `await client.withLock(name + '${key}', () => block(5000), { ttlMs: 4000 });`;
  const env = { CLAVIGER_URL: secure.url.replace('http', 'https') };
  const first = `(await import('node:tls')).setDefaultCACertificates([(await import('node:fs')).readFileSync('${dir}/ca.pem')]);`;
  const children = [
    program(name, code('system'), { env: { ...env, SSL_CERT_FILE: `${dir}/ca.pem` }, options: ['--use-system-ca'] }),
    program(name, code('openssl'), { env: { ...env, SSL_CERT_FILE: `${dir}/ca.pem` }, options: ['--use-openssl-ca'] }),
    program(name, code('set'), { env, first }),
  ];
  assert.deepEqual(await Promise.all(children.map(outputOf)), ['', '', '']);
});

test('S7 a paused process is invalid at once, and its end spares the next holder', async ({ client, name }) => {
  const code = `let seen;
    const work = ({ signal }) => {
      process.kill(process.pid, 'SIGSTOP');
      seen = signal.aborted;
      throw new Error('of the work');
    };
    await assert.rejects(client.withLock(name, work, { ttlMs: 3000 }), { message: /paused/, cause: new Error('of the work') });
    assert(seen);`;
  const child = program(name, code);
  await server.has(name, 'holders', 1);
  await client.withLock(name, async guard => {
    child.kill('SIGCONT');
    await outputOf(child);
    await client.records.put(name, 'still held', { guard });
  });
});

test("the worker loads none of the application's preloaded modules", async ({ name }) => {
  const file = `${folder()}/preload.cjs`;
  writeFileSync(file, "require('node:fs').writeSync(1, 'loaded');");
  const code = 'await client.withLock(name, () => sleep(1000));';
  assert.equal(await outputOf(program(name, code, { env: { NODE_OPTIONS: `--require ${file}` } })), 'loaded');
});

test('a process that may start no thread renews on its event loop', async ({ name }) => {
  const allowed = flag => process.allowedNodeEnvironmentFlags.has(flag);
  const options = [
    ['--permission', '--experimental-permission'].find(allowed),
    '--allow-fs-read=*',
    ...['--allow-net'].filter(allowed),
  ];
  const code = 'await client.withLock(name, () => sleep(4000), { ttlMs: 3000 });';
  assert.match(await outputOf(program(name, code, { options })), /cannot run its worker thread.*--allow-worker/);
});
