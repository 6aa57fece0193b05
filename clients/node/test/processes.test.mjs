// Behaviour that needs a process of its own: its exit, its clocks and its limits.
import assert from 'node:assert/strict';
import { outputOf, program } from './programs.mjs';
import { folder, server, test, until } from './servers.mjs';

test('an idle client leaves nothing that keeps the process alive', async ({ name }) => {
  const code = `await client.withLock(name, () => sleep(200));
    await sleep(10).then(() => new Promise(setImmediate));
    assert.deepEqual(process.getActiveResourcesInfo().filter(each => /TCP|Timeout/.test(each)), []);`;
  assert.equal(await outputOf(program(name, code)), '');
});

test('a waiter and the work of withLock keep the process alive', async ({ client, name }) => {
  const lease = await client.acquire(name);
  const code = `await assert.rejects(client.withLock(name, ({ signal }) => (console.log('held'), once(signal, 'abort'))), /revoked/);`;
  const child = program(name, code);
  await server.has(name, 'waiters', 1);
  await lease.release();
  await until(() => child.output);
  await server.revoke(name);
  assert.equal(await outputOf(child), 'held\n');
});

test('a dropped lease is reported, and released when the process has nothing left to do', async ({ name }) => {
  const code = `let warned;
    process.on('warning', () => (warned = true));
    await client.acquire(name).then(() => {});
    while (!warned) await sleep(100).then(() => gc());`;
  assert.match(await outputOf(program(name, code)), /nothing refers to its lease.*nothing left to do/s);
  assert.deepEqual((await server.state(name)).holders, []);
});

test('a lease that outlasts its client does not keep the process alive', async ({ name }) => {
  await outputOf(program(name, 'await client.acquire(name); await client.close({ timeoutMs: 0 });'));
  assert.deepEqual((await server.state(name)).holders, []);
});

test('S7 a suspended machine finds its validity ended', async ({ name }) => {
  const first = 'let slept = 0; const real = Date.now; Date.now = () => real() + slept;';
  await outputOf(
    program(name, 'await assert.rejects(client.withLock(name, () => (slept = 31_000)), /suspended/);', { first }),
  );
});

test('fake timers move the period of a job, and spare a lease', async ({ name }) => {
  const code = `const { mock } = await import('node:test');
    mock.timers.enable({ now: new Date('2020-01-01T00:00Z') });
    const job = client.oncePer(name, 'day');
    assert.equal((await job.run(() => mock.timers.tick(86_400_000))).key, '2019-12-31');
    assert.equal(job.key, '2020-01-01');`;
  await outputOf(program(name, code, { env: { TZ: 'Pacific/Marquesas' } }));
});

test('L6 more waiters than files keep their order, and starve no holder', async ({ name }) => {
  const code = `const order = [], numbers = [...Array(160).keys()], { signal } = new AbortController();
    const leases = await Promise.all(numbers.map(each => client.acquire(name + each)));
    const { started: waiting } = await client.withLock(name, async () => {
      const started = numbers.flatMap(each => [
        client.withLock(name, () => order.push(each), { signal }),
        client.withLock(name + each, () => {}, { signal }),
      ]);
      return sleep(4200, { started });
    }, { ttlMs: 4000 });
    await Promise.all([...waiting, ...leases.map(lease => lease.release())]);
    assert.deepEqual(order, numbers);`;
  assert.equal(await outputOf(program(name, code)), '');
});

test('a long block of the event loop costs no call', async ({ name }) => {
  const programs = [
    `const lease = client.tryAcquire(name);
     block(5500);
     await (await lease).release();`,
    `const released = (await client.acquire(name)).release();
     block(5500);
     await released;`,
  ].map((code, index) => program(`${name}/${index}`, code));
  for (const child of programs) assert.equal(await outputOf(child), '');
});

test('a busy thread pool delays no connection to localhost', async ({ name }) => {
  // The pool's only thread waits for a writer that never comes.
  const code = `const { execFileSync } = await import('node:child_process');
    execFileSync('mkfifo', [process.env.PIPE]);
    (await import('node:fs')).open(process.env.PIPE, 'r', assert.fail);
    await client.withLock(name, () => console.log('held'));`;
  const env = { UV_THREADPOOL_SIZE: '1', PIPE: `${folder()}/pipe`, CLAVIGER_URL: `http://localhost:${server.port}` };
  const child = program(name, code, { env });
  await until(() => child.output);
  child.kill('SIGKILL');
  assert.equal(child.output, 'held\n');
});

test('a connection that was idle for long is not used, also after a suspension', async ({ gateway, name }) => {
  const ports = [];
  const url = await gateway((request, forward) => (ports.push(request.socket.remotePort), forward()));
  const first = 'let slept = 0; const real = Date.now; Date.now = () => real() + slept;';
  const code = 'await client.records.get(name); slept = 55_000; await client.records.get(name);';
  await outputOf(program(name, code, { first, env: { CLAVIGER_URL: url } }));
  assert.notEqual(ports[0], ports.at(-1));
});

test('connect without its settings only warns, and each call looks again', async ({ name }) => {
  const code = `const { connect } = await import('claviger');
    await assert.rejects(client.withLock(name, assert.fail), /set CLAVIGER_URL/);
    await assert.rejects(client.watch(name).next(), /set CLAVIGER_URL/);
    process.env.CLAVIGER_URL = '${server.url}';
    await client.withLock(name, () => {});
    const mounted = connect(undefined, { passwordFile: '${folder()}/secret' });
    await assert.rejects(mounted.once(name, 'v1').run(assert.fail), /cannot be read/);
    await mounted.close();`;
  const output = await outputOf(program(name, code, { env: { CLAVIGER_URL: '' } }));
  assert.match(output, /Warning: no server is named.*Warning: passwordFile names a file/s);
});
