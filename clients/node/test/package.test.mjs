// The installed package, and the examples of docs/node.md.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { build } from 'esbuild';
import { PACKAGE, folder, install, run, server, start, test, until } from './servers.mjs';

const read = file => readFileSync(`${PACKAGE}/${file}`, 'utf8');
const examples = Object.fromEntries(
  [...read('../../docs/node.md').matchAll(/```[jt]s\n\/\/ (\S+)\n(.*?)```/gs)].map(match => match.slice(1)),
);
const env = { CLAVIGER_URL: server.url };
const DATABASE = `export async function transaction(work: (sql: { query(text: string): Promise<void> }) => Promise<void>) {
  console.log('BEGIN');
  await work({ query: async text => console.log(text) });
  console.log('COMMIT');
}`;
let installed;
const project = () => (installed ??= install());

test('the licence is that of the project, and the lock file names no registry', () => {
  assert.equal(read('LICENSE'), read('../../LICENSE'));
  assert.doesNotMatch(read('package-lock.json'), /"resolved"/);
});

test('a tarball installs outside the checkout, for require, import and strict TypeScript', async () => {
  const cwd = await project();
  const { scripts } = JSON.parse(readFileSync(`${cwd}/node_modules/claviger/package.json`));
  assert.doesNotMatch(Object.keys(scripts).join(), /prepare|install/);
  assert.deepEqual(
    readdirSync(`${cwd}/node_modules`).filter(each => !each.startsWith('.')),
    ['claviger'],
  );
  const node = (...words) => run(process.execPath, words, { cwd, env });
  assert.equal(
    await node(
      '-e',
      "import('claviger').then(({ LockLostError }) => console.log(LockLostError.name, LockLostError === require('claviger').LockLostError))",
    ),
    'LockLostError true',
  );
  const expected = {
    lock: /^paying with token \d+$/,
    kinds: /^working on gpu0$/m,
    transaction: /^BEGIN\nCALL .*\nCOMMIT$/,
    once: /^migrating, attempt 1$/m,
    watch: /^config\/mode quiet$/,
  };
  const files = Object.keys(expected).map(name => `${name}.mts`);
  for (const file of files) writeFileSync(`${cwd}/${file}`, examples[file]);
  writeFileSync(`${cwd}/database.mts`, DATABASE);
  await node(
    `${PACKAGE}/node_modules/.bin/tsc`,
    '--strict',
    '--skipDefaultLibCheck',
    '--target',
    'es2022',
    '--module',
    'nodenext',
    ...files,
  );
  for (const [name, output] of Object.entries(expected)) assert.match(await node(`${name}.mjs`), output);
});

test('bundles run without the package, and their errors keep their names and their classes', async ({
  client,
  name,
}) => {
  const [cwd, target] = [await project(), folder()];
  writeFileSync(`${cwd}/required.cjs`, "exports.Busy = require('claviger').LockBusyError;");
  const contents = `import * as claviger from 'claviger';
    import { Busy } from './required.cjs';
    const client = claviger.connect(), name = '${name}';
    process.on('warning', console.log);
    for (const [key, kind] of Object.entries(claviger))
      if (key.endsWith('Error') && (new kind('').name !== key || kind.name !== key)) console.log(key, 'is renamed');
    client.withLock(name, () => client.acquire(name, { timeoutMs: 1 }))
      .catch(error => console.log(error.name, error instanceof Busy, error.stack.split(':')[0]))
      .then(() => client.withLock(name, () => client.acquire(name)).catch(error => console.log(error.code)))
      .then(() => client.once('orders/\${id}', 'v1')).catch(error => console.log(error.name))
      .then(() => client.once(name, process.argv[2]).run(() => process.exit(0)));`;
  for (const [format, minify] of ['esm', 'cjs'].flatMap(each => [
    [each, false],
    [each, true],
  ])) {
    const outfile = `${target}/bundle.${format[0] === 'e' ? 'mjs' : 'cjs'}`;
    await build({ stdin: { contents, resolveDir: cwd }, bundle: true, platform: 'node', format, minify, outfile });
    assert.equal(
      await run(process.execPath, [outfile, format + minify], { cwd: target, env }),
      'LockBusyError true LockBusyError\ndeadlock\nRangeError',
    );
    // Only the worker thread can have recorded this success.
    assert.equal((await client.once(name, format + minify).run(assert.fail)).ran, false);
  }
});

test('the guide names the oldest node-cron that tells the next time of a schedule', async () => {
  const [, oldest] = /node-cron (\d+\.\d+) or newer/.exec(read('../../docs/node.md'));
  const { version } = JSON.parse(read('node_modules/node-cron-oldest/package.json'));
  assert.equal(version, `${oldest}.0`);
  // Runs each schedule in virtual time, over the ends of a week, a month and daylight saving.
  const code = `import { mock } from 'node:test';
    const { default: cron } = await import(process.argv[1]);
    const settle = () => new Promise(setImmediate);
    for (const [schedule, timezone, ...times] of [
      ['0 3 * * *', 'UTC', '03-30T03:00', '03-31T03:00', '04-01T03:00'],
      ['30 8 * * 1-5', 'UTC', '03-05T08:30', '03-06T08:30', '03-09T08:30'],
      ['0 3 * * *', 'Europe/Paris', '03-28T02:00', '03-29T01:00', '03-30T01:00'],
      ['0 3 * * 0', 'America/New_York', '10-25T07:00', '11-01T08:00', '11-08T08:00'],
    ]) {
      const dates = times.map(time => Date.parse('2026-' + time + 'Z')), seen = [];
      mock.timers.enable({ apis: ['Date', 'setTimeout'], now: dates[0] - 1000 });
      const task = cron.schedule(schedule, ({ date }) => seen.push(+date, +task.getNextRun()), { timezone });
      for (const date of dates.slice(0, -1))
        for (const step of [date - Date.now(), 5, 5]) await settle(mock.timers.tick(Math.max(0, step)));
      console.log(String(seen) === String([dates[0], dates[1], dates[1], dates[2]]) ? 'right' : 'wrong');
      task.destroy();
      mock.timers.reset();
    }`;
  const verdicts = name => run(process.execPath, ['--input-type=module', '-e', code, name]);
  for (const name of ['node-cron', 'node-cron-oldest']) assert.match(await verdicts(name), /^(right\s?){4}$/, name);
  assert.match(await verdicts('node-cron-too-old'), /wrong/);
});

test('the recipe runs each time once on two versions of node-cron, goes on with one, and ends at INT and TERM', async () => {
  const code = examples['scheduler.mjs'].replace("'0 3 * * *'", "'* * * * * *'");
  const instances = ["'node-cron'", "'node-cron-oldest'"].map(name =>
    start(process.execPath, ['--input-type=module', '-e', code.replace("'node-cron'", name)], env),
  );
  const keys = (word, ...children) =>
    children.flatMap(({ output }) => output.match(new RegExp(`(?<=^${word} )\\S+`, 'gm')) ?? []);
  await until(() => keys('skipped', ...instances).length >= 2);
  for (const [index, instance] of instances.entries()) {
    const before = keys('reporting', ...instances).length;
    await until(() => keys('reporting', ...instances).length > before);
    instance.kill(['SIGINT', 'SIGTERM'][index]);
    assert.equal((await instance.ended)[0], 0, instance.output);
    assert.doesNotMatch(instance.output, /ClavigerWarning/);
  }
  const ran = keys('reporting', ...instances);
  assert.deepEqual(ran, [...new Set(ran)]);
  for (const key of keys('skipped', ...instances)) assert(ran.includes(key), key);
});

test('a bundle can use the default export, as a program in Node can', async () => {
  const outfile = `${folder()}/bundle.mjs`;
  const contents = "import claviger, { connect } from 'claviger'; console.log(claviger.connect === connect);";
  await build({ stdin: { contents, resolveDir: PACKAGE }, bundle: true, platform: 'node', format: 'esm', outfile });
  assert.equal(await run(process.execPath, [outfile]), 'true');
});

test("the guide's leader stops at once, saves and releases", async () => {
  const leader = start(process.execPath, ['--input-type=module', '-e', examples['leader.mjs']], env);
  await until(() => leader.output.includes('leading'));
  leader.kill('SIGTERM');
  assert.equal((await leader.ended)[0], 0, leader.output);
  assert.match(leader.output, /saving the position\n.*the client was closed\n$/);
  await server.has('leader', 'holders', 0);
});

test("the guide's server for tests starts on a free port, and ends with its test", async () => {
  const code = `${examples['test-server.mjs']}
    const client = (await import('claviger')).connect();
    console.log(await client.withLock('a', lease => lease.valid));
    await client.close();
    server.kill();`;
  const env = { PATH: `${process.env.DIST}/bin:${process.env.PATH}`, HOME: folder() };
  assert.equal(await run(process.execPath, ['--input-type=module', '-e', code], { env }), 'true');
});
