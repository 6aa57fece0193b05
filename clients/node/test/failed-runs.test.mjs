// The reason of a failed run.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { reasonOfText } from '../dist/reasons.js';
import { PACKAGE, test } from './servers.mjs';

const KEY = '2026-03-30T12:00Z';
const DAY = 86_400_000;
const FULL = { status: 507, body: '{"code":"memory_full"}' };

const daily = (client, name, options, start = Date.parse(KEY)) =>
  client.onceAt(name, new Date(start), new Date(start + DAY), options);
const fail = (job, failure = new RangeError('private')) =>
  job.run(() => Promise.reject(failure)).then(assert.fail, thrown => assert(thrown === failure));

/** Returns a field of the run, and of its copy in the summary. */
async function recorded(client, name, field = 'reason') {
  const read = async key => new URLSearchParams((await client.records.get(`.claviger/once/${name}/${key}`)).text);
  return [(await read(KEY)).get(field), new URLSearchParams((await read(' ')).get('run')).get(field)];
}

const refusing = (gateway, refuses) =>
  gateway(async (request, forward) => {
    const body = String(await buffer(request));
    return refuses(body) ? FULL : forward(body);
  });

test('O36 a text has the same reason in all languages', () => {
  const expand = text =>
    text
      .replace(/\{(\d+)\*(.*?)}/g, (_, count, part) => part.repeat(count))
      .replace(/\{U\+(\w+)}/g, (_, hex) => String.fromCodePoint(parseInt(hex, 16)));
  const examples = [...readFileSync(`${PACKAGE}/../reasons.txt`, 'utf8').matchAll(/^(?!#)(.*) => (.*)$/gm)];
  assert(examples.length > 0);
  for (const [, text, reason] of examples) assert.equal(reasonOfText(expand(text)), expand(reason));
});

test('O36 any thrown value has a type, and only the setting adds its message', async ({ client, name }) => {
  class BackupError extends Error {}
  const cause = new Error('between', { cause: new RangeError('disk\nfull') });
  const cyclic = new Error('again');
  cyclic.cause = cyclic;
  for (const [failure, type, more] of [
    [new BackupError('s3://id:secret@b', { cause }), 'BackupError', ': s3://id:***@b; caused by RangeError: disk full'],
    [cyclic, 'Error', ': again'],
    [new AggregateError([cause]), 'AggregateError', '; caused by RangeError: disk full'],
    [Object.assign(new Error('full', { cause: () => {} }), { code: 'ENOSPC' }), 'Error [ENOSPC]', ': full'],
    [new DOMException('late', 'TimeoutError'), 'TimeoutError', ': late'],
    [Object.defineProperty(new TypeError(), 'message', { get: assert.fail }), 'TypeError', ''],
    [{ name: 'private', message: 'declined' }, 'Object', ': declined'],
    [Object.create(null), 'object', ''],
    ['a text', 'string', ': a text'],
    [null, 'null', ''],
  ]) {
    await fail(daily(client, name, { attempts: 99 }), failure);
    assert.deepEqual(await recorded(client, name), [type, type]);
    await fail(daily(client, name, { attempts: 99, recordErrorMessages: true }), failure);
    assert.deepEqual(await recorded(client, name), [type + more, type + more]);
  }
  assert.match((await client.records.get(`.claviger/once/${name}/${KEY}`)).text, /&reason=null$/);
  assert.throws(() => client.once(name, 'k', { recordErrorMessages: 'false' }), /must be true or false/);
});

test('O36 only a new attempt of the same key removes the reason', async ({ client, name }) => {
  const older = daily(client, name, {}, Date.parse(KEY) - DAY);
  for (const job of [daily(client, name), client.once(name, KEY)]) {
    await fail(older);
    await fail(daily(client, name));
    await client.once(name, older.key).run(() => {});
    assert.deepEqual(await recorded(client, name), ['RangeError', 'RangeError']);
    assert.equal((await job.run(() => recorded(client, name))).text, '[null,null]');
    assert.deepEqual(await recorded(client, name), [null, null]);
    await Promise.all([job.forget(), older.forget()]);
  }
});

test('O36 a summary that keeps its reason stops no job', async ({ client, open, gateway, name }) => {
  await fail(daily(client, name));
  const refused = open(await refusing(gateway, body => body.includes('run_key=')));
  await refused.once(name, KEY).run(() => {});
  assert.deepEqual(await recorded(client, name), [null, 'RangeError']);
});

test('O36 a refused write is repeated without the reason', async ({ client, open, gateway, name }) => {
  for (const [text, reason] of Object.entries({ 'reason=': null, 'reason%3D': 'RangeError' })) {
    await fail(daily(open(await refusing(gateway, body => body.includes(text))), name));
    assert.deepEqual(await recorded(client, name, 'state'), ['failed', 'failed']);
    assert.deepEqual(await recorded(client, name), [reason, null]);
  }
});

test('O36 a rollback restores the reason if it has room', async ({ client, open, gateway, name }) => {
  await fail(daily(client, name));
  for (const reason of ['RangeError', null]) {
    const controller = new AbortController();
    const url = await refusing(gateway, body => {
      if (body.includes('state=running')) controller.abort();
      return !reason && body.includes('reason');
    });
    await assert.rejects(daily(open(url), name, { signal: controller.signal }).run(assert.fail), {
      name: 'AbortError',
    });
    assert.deepEqual(await recorded(client, name, 'attempts'), ['1', '1']);
    assert.deepEqual(await recorded(client, name), [reason, reason]);
  }
});
