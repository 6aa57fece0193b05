// The installed package, and the examples of docs/node.md.
import assert from 'node:assert/strict';
import { cpSync, readFileSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { PACKAGE, folder, run, server, start, test, until } from './servers.mjs';

const read = file => readFileSync(`${PACKAGE}/${file}`, 'utf8');
const examples = Object.fromEntries(
  [...read('../../docs/node.md').matchAll(/```[jt]s\n\/\/ (\S+)\n(.*?)```/gs)].map(match => match.slice(1)),
);
const env = { CLAVIGER_URL: server.url };

test('the licence is that of the project, and the lock file names no registry', () => {
  assert.equal(read('LICENSE'), read('../../LICENSE'));
  assert.doesNotMatch(read('package-lock.json'), /"resolved"/);
});

test('a tarball installs outside the checkout, for require, import and strict TypeScript', async () => {
  const [source, cwd] = [folder(), folder()];
  for (const file of ['src', 'package.json', 'tsconfig.json', '.gitignore'])
    cpSync(`${PACKAGE}/${file}`, `${source}/${file}`, { recursive: true });
  symlinkSync(`${PACKAGE}/node_modules`, `${source}/node_modules`);
  await run('npm', ['pack', '--offline', '--pack-destination', cwd], { cwd: source });
  await run('npm', ['install', '--offline', '--no-audit', '--prefix', cwd, ...readdirSync(cwd)], { cwd });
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
    once: /^migrating, attempt 1$/m,
    watch: /^config\/mode quiet$/,
  };
  const files = Object.keys(expected).map(name => `${name}.mts`);
  for (const file of files) writeFileSync(`${cwd}/${file}`, examples[file]);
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

test('the recipe for node-cron runs each time once on two instances, and goes on with one', async () => {
  const code = examples['scheduler.mjs'].replace("'0 3 * * *'", "'* * * * * *'");
  const instances = [1, 2].map(() => start(process.execPath, ['--input-type=module', '-e', code], env));
  const keys = (word, ...children) =>
    children.flatMap(({ output }) => output.match(new RegExp(`(?<=^${word} )\\S+`, 'gm')) ?? []);
  await until(() => keys('skipped', ...instances).length >= 2);
  for (const instance of instances) {
    const before = keys('reporting', ...instances).length;
    await until(() => keys('reporting', ...instances).length > before);
    instance.kill('SIGTERM');
    assert.equal((await instance.ended)[0], 0, instance.output);
  }
  const ran = keys('reporting', ...instances);
  assert.deepEqual(ran, [...new Set(ran)]);
  for (const key of keys('skipped', ...instances)) assert(ran.includes(key), key);
});
