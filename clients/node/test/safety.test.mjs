// Answers that are slow, missing or about another grant. None may let a holder rely on a lock that it has lost.
import assert from 'node:assert/strict';
import { server, test, until } from './servers.mjs';

const isAboutGrant = ({ method, url }) => url.endsWith('/renew') || (method === 'GET' && url.includes('wait='));

test('S7 a grant and its renewal count from their sending', async ({ open, faultProxy, name }) => {
  const [ttlMs, delayMs] = [6000, 600];
  const proxy = await faultProxy();
  await proxy('delay', 'TO_CLIENT', delayMs);
  const lease = await open(proxy.url).acquire(name, { ttlMs });
  const left = [lease.remainingMs];
  await until(() => left.push(lease.remainingMs) && (left.at(-1) > left.at(-2) || !lease.valid));
  await proxy('heal');
  assert(Math.max(...left) <= ttlMs - delayMs, `valid for ${Math.max(...left)} ms`);
});

test('H4 an answer with another token is a loss', async ({ open, gateway, name }) => {
  let grant;
  let answers = 0;
  const url = await gateway(async (request, forward) => {
    if (isAboutGrant(request)) {
      answers++;
      return { status: 200, body: JSON.stringify({ ...grant, token: grant.token + 1 }) };
    }
    const answer = await forward();
    grant ??= JSON.parse(answer.body);
    return answer;
  });
  const lease = await open(url).acquire(name, { ttlMs: 3_600_000 });
  await until(() => lease.signal.aborted || answers > 2);
  assert(lease.signal.aborted);
});

test('O4 a holder that does not know of its loss spares the success of the next one', async ({
  client,
  open,
  gateway,
  name,
}) => {
  const unaware = open(await gateway((request, forward) => (isAboutGrant(request) ? { status: 503 } : forward())));
  await assert.rejects(
    unaware.once(name, 'v1', { ttlMs: 3_600_000 }).run(async () => {
      await server.command('unlock', name, '--all', '--now');
      await client.once(name, 'v1').run(() => 'done');
      throw new Error('the former holder fails');
    }),
  );
  assert.equal((await client.once(name, 'v1').run(() => 'twice')).text, 'done');
});
