// An exit of the process during a job. clients/scenarios.txt has the cases that the languages share.
import assert from 'node:assert/strict';
import { outputOf, program } from './programs.mjs';
import { server, test, until } from './servers.mjs';

const stateOf = async (client, name) =>
  new URLSearchParams((await client.records.get(`.claviger/once/${name}/k`)).text).get('state');
const job = (name, task, options) => program(name, `await client.once(name, 'k').run(${task});`, options);

test('O41 a chosen exit records the success and its summary, and releases', async ({ client, name }) => {
  const code = "await client.oncePer(name, 'month', { zone: 'UTC' }).run(() => sleep(10).then(() => process.exit(0)));";
  assert.equal(await outputOf(program(name, code)), '');
  assert.deepEqual((await server.state(name)).holders, []);
  assert.match((await client.records.get(`.claviger/once/${name}/ `)).text, /state%3Dsucceeded/);
  assert.equal((await client.oncePer(name, 'month', { zone: 'UTC' }).run(assert.fail)).ran, false);
});

test('O41 an exit after the return of a task keeps its result', async ({ client, name }) => {
  assert.equal(await outputOf(job(name, "() => (setImmediate(process.exit), 'paid')")), '');
  assert.equal((await client.once(name, 'k').run(assert.fail)).text, 'paid');
});

const forever = 'return new Promise(() => {});';
for (const [kind, task, first] of [
  [
    'of other code',
    `() => { globalThis.began = true; ${forever} }`,
    'setInterval(() => globalThis.began && process.exit(0), 10);',
  ],
  [
    'of a handler that the task has put in front of another',
    `() => { process.prependListener('SIGINT', () => process.exit(0)); process.kill(process.pid, 'SIGINT'); ${forever} }`,
    "process.on('SIGINT', () => {});",
  ],
  [
    'of a task that a signal has woken',
    "async () => { process.kill(process.pid, 'SIGHUP'); await once(process, 'SIGHUP'); await sleep(10); process.exit(0); }",
    "process.on('SIGHUP', () => {});",
  ],
  [
    'after an uncaught exception',
    `() => { setTimeout(assert.fail); ${forever} }`,
    "process.on('uncaughtException', () => process.exit(0));",
  ],
  [
    'after an unhandled rejection',
    `() => { Promise.reject(new Error()); ${forever} }`,
    "process.on('unhandledRejection', () => process.exit(0));",
  ],
  ['with the status of a killed child', '() => process.exit(null)'],
  ['without a status', 'async () => { try { assert.fail(); } finally { process.exit(); } }'],
  [
    'in the callback of something shared that the task has opened',
    `() => { setInterval(() => shared.emit('close'), 10); ${forever} }`,
    "const shared = new (await import('node:events')).EventEmitter().on('close', () => process.exit(0));",
  ],
  ['of an inner job', "() => client.once(name + '/step', 'k').run(() => process.exit(0))"],
]) {
  test(`O41 an exit ${kind} is no success`, async ({ client, name }) => {
    assert.match(await outputOf(job(name, task, { first })), /exits before the job .* has recorded a success/);
    assert.equal(await stateOf(client, name), 'running');
  });
}

test('O41 a success that cannot be recorded changes the status', async ({ gateway, name }) => {
  let writes = 0;
  const url = await gateway(({ headers }, forward) =>
    headers['claviger-fence'] && writes++ ? { status: 412, body: '{"code": "not_holding"}' } : forward(),
  );
  const child = job(name, '() => process.exit(0)', { env: { CLAVIGER_URL: url } });
  assert.equal((await child.ended)[0], 120, child.output);
  assert.match(child.output, /has succeeded, but that could not be recorded/);
});

test('a signal ends a running job as it would without the package', async ({ name }) => {
  // The last handler is that of the package signal-exit.
  const handlers = [
    '',
    "process.on('SIGTERM', assert.fail); await sleep(10); process.off('SIGTERM', assert.fail);",
    `process.on('SIGTERM', function alone() {
      if (process.listenerCount('SIGTERM') === 1) process.off('SIGTERM', alone).kill(process.pid, 'SIGTERM');
    });`,
  ];
  for (const [index, handler] of handlers.entries()) {
    const child = job(`${name}/${index}`, `async () => { ${handler} console.log('began'); ${forever} }`);
    await until(() => child.output);
    child.kill('SIGTERM');
    assert.deepEqual(await child.ended, [null, 'SIGTERM']);
  }
});

test('two copies of the package run jobs side by side', async ({ name }) => {
  const code = `process.on('SIGTERM', () => {});
    const require = (await import('node:module')).createRequire(process.cwd() + '/');
    const original = require('claviger');
    for (const file in require.cache) delete require.cache[file];
    assert.notEqual(require('claviger').connect, original.connect);
    const copy = require('claviger').connect();
    await Promise.all([client, copy].map((each, index) => each.once(name + index, 'k').run(() => sleep(200))));
    assert.equal(process.listenerCount('SIGTERM'), 1);`;
  assert.equal(await outputOf(program(name, code)), '');
});

test('a job leaves no listener behind, and later exits are silent', async ({ name }) => {
  const code = `process.on('SIGTERM', () => {});
    const listeners = () => process.eventNames().map(each => [each, process.listenerCount(each)]), before = listeners();
    await client.once(name, 'k').run(assert.fail).catch(() => {});
    await client.once(name, 'k').run(() => {});
    assert.deepEqual(listeners(), before);
    process.exit(0);`;
  assert.equal(await outputOf(program(name, code)), '');
});
