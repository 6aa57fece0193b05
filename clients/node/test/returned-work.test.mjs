// Work that a function has started and returned.
import assert from 'node:assert/strict';
import { exec, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, createWriteStream, existsSync, readFileSync } from 'node:fs';
import { PassThrough, Readable, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { Worker } from 'node:worker_threads';
import { folder, test, warningsOf } from './servers.mjs';

const thread = code => new Worker(code, { eval: true });
const sink = () => new Writable({ write: (_, __, done) => done() });
const slowly = () => Readable.from([sleep(100, 'done')]);

test('O42 a job and withLock last until the returned work has ended', async ({ client, name }) => {
  for (const [kind, start] of Object.entries({
    exec: file => exec(`sleep 0.2; printf done >${file}`),
    'full pipe': file => spawn('sh', ['-c', `head -c 1000000 /dev/zero; printf done >${file}`]),
    worker: file => thread(`require('node:fs').writeFileSync('${file}', 'done')`),
    pipe: file => slowly().pipe(createWriteStream(file)),
    promises: file => [1, sleep(100).then(() => createWriteStream(file).end('done'))],
    nested: file => [[sleep(100).then(() => createWriteStream(file).end('done'))]],
    set: file => new Set([exec('true'), exec(`sleep 0.2; printf done >${file}`)]),
  })) {
    const [ofJob, ofLock] = ['job', 'lock'].map(each => `${folder()}/${each}`);
    assert.equal((await client.once(name, kind).run(() => start(ofJob))).result, undefined);
    assert.equal(readFileSync(ofJob, 'utf8'), 'done', kind);
    await client.withLock(name, () => start(ofLock));
    assert.equal(readFileSync(ofLock, 'utf8'), 'done', kind);
  }
  assert.deepEqual(warningsOf(name), []);
});

test('O42 returned work that fails is a failure', async ({ client, name }) => {
  const ended = exec('exit 4');
  await once(ended, 'close');
  for (const [kind, task, error] of [
    ['spawnSync', () => spawnSync('sh', ['-c', 'exit 3 # sesame']), { name: 'ChildProcessError', status: 3 }],
    ['exec', () => exec('kill $$ # sesame'), { signal: 'SIGTERM' }],
    ['ended', () => ended, { status: 4 }],
    ['missing', () => spawn(`${folder()}/missing`, ['sesame']), /ENOENT/],
    ['missing, sync', () => spawnSync(`${folder()}/missing`, ['sesame']), /ENOENT/],
    ['worker', () => thread('throw new Error("of the worker")'), /of the worker/],
    ['exit of a worker', () => thread('process.exit(5)'), /status 5/],
    ['file', () => createWriteStream(`${folder()}/no/file`).end('a'), { code: 'ENOENT' }],
    ['reader', () => createReadStream(`${folder()}/missing`).on('data', assert.fail), { code: 'ENOENT' }],
  ]) {
    const job = client.once(name, kind);
    const running = job.run(task);
    await assert.rejects(running, error, kind);
    assert.doesNotMatch(inspect(await running.catch(failure => failure)), /sesame/, kind);
    assert.equal((await job.run(({ number }) => number)).text, '2', kind);
  }
});

test('O42 a failed part keeps the lock until the others have ended', async ({ client, name }) => {
  const file = `${folder()}/done`;
  const work = () => [Promise.reject(new Error('first')), exec(`sleep 0.3; touch ${file}; false`)];
  await assert.rejects(client.withLock(name, work), /first/);
  assert(existsSync(file));
});

test('O42 daemons, idle streams and data keep no lock', async ({ t, client, name }) => {
  const [daemon, worker] = [spawn('sleep', ['600']), thread('setInterval(() => {}, 1000)')];
  t.after(() => (daemon.kill(), worker.terminate()));
  for (const each of [daemon, worker]) each.unref();
  const [logger, shared] = [new PassThrough(), sink()];
  logger.pipe(sink());
  for (const [index, start] of [
    () => daemon,
    () => worker,
    () => logger,
    () => process.stdout,
    () => slowly().pipe(shared, { end: false }),
    () => ({ status: 1 }),
    () => [false, null, { then: 'later' }],
    () => ({ later: new Promise(() => {}) }),
  ].entries()) {
    assert((await client.once(name, `k${index}`).run(start)).ran);
    await client.withLock(name, start);
  }
  assert.equal(await text(await client.withLock(name, () => slowly().pipe(new PassThrough()))), 'done');
  assert.equal((await client.withLock(name, () => spawnSync('false'))).status, 1);
});

test('O42 a job starts lazy queries, and withLock leaves them to its caller', async ({ client, name }) => {
  let runs = 0;
  const queries = () => [1, 2].map(() => ({ then: resolve => resolve(runs++) }));
  await client.withLock(name, queries);
  assert.equal(runs, 0);
  await client.once(name, 'k').run(queries);
  assert.equal(runs, 2);
});

test('O42 a start script keeps no lock for its daemon', async ({ t, client, name }) => {
  const script = await client.withLock(name, () => spawn('sh', ['-c', 'sleep 600 &'], { detached: true }));
  t.after(() => process.kill(-script.pid));
  assert.equal(script.exitCode, 0);
});

test('O42 a stream that is cut off fails a job, but not withLock', async ({ client, name }) => {
  const download = () => {
    const target = new PassThrough().pipe(sink());
    setTimeout(() => target.destroy(), 10);
    return target;
  };
  assert((await client.withLock(name, download)).destroyed);
  await assert.rejects(client.once(name, 'k').run(download), { code: 'ERR_STREAM_PREMATURE_CLOSE' });
});

test('O42 a response keeps no lock for a client that has gone', async ({ client, gateway, name }) => {
  const controller = new AbortController();
  const response = await new Promise(resolve => {
    const handle = (_, __, each) => new Promise(() => resolve(each));
    void gateway(handle).then(url => fetch(url, { signal: controller.signal }).catch(() => {}));
  });
  controller.abort();
  await once(response, 'close');
  assert.equal(await client.withLock(name, () => response.end('paid')), response);
});

test('E6 a job whose value was refused is not repeated until it is forgotten', async ({ client, name }) => {
  const job = client.once(name, 'k');
  await assert.rejects(
    job.run(() => ({ subscribe() {}, pipe() {} })),
    { name: 'TypeError', message: /forget\(\)/ },
  );
  await assert.rejects(job.run(assert.fail), { name: 'AttemptsExhaustedError' });
  await job.forget();
  await assert.rejects(
    job.run(() => (function* () {})()),
    /may not have run/,
  );
  await job.forget();
  assert((await job.run(() => {})).ran);
});
