// Holds a lock through the HTTP API. See docs/languages.md.
import { Buffer } from 'node:buffer';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { URL } from 'node:url';

async function withLock(name, work) {
  if (!/^https?:/i.test(process.env.LOCKS) || !URL.canParse(process.env.LOCKS)) {
    throw new Error('set LOCKS to a URL such as http://localhost:3145');
  }
  const { origin, pathname, password } = new URL(process.env.LOCKS);
  const url = `${origin}${pathname.replace(/\/+$/, '')}/api/v1/requests/${randomUUID()}`;
  const headers = { 'Content-Type': 'application/json' };
  if (password) headers.Authorization = `Basic ${Buffer.from(`:${decodeURIComponent(password)}`).toString('base64')}`;
  const unavailable = answer => [502, 503, 504].includes(answer.status);
  const stop = new AbortController();
  let expiry, validUntil;

  async function call(method, path, body) {
    const sent = Date.now();
    try {
      const response = await fetch(url + path, {
        method, body: JSON.stringify(body), headers,
        redirect: 'manual', signal: AbortSignal.timeout(body ? 10_000 : 5_000),
      });
      const answer = await response.json().catch(() => ({}));
      if (response.status === 200 && answer.state !== 'held') throw new Error('incomplete answer');
      return { message: `status ${response.status}`, ...answer, status: response.status, sent };
    } catch (error) {
      return { status: 503, message: error.cause?.message || error.cause?.code || error.message };
    }
  }
  function extend(answer) {
    if (Date.now() >= validUntil) stop.abort(new Error(`lost the lock ${name}`));
    if (stop.signal.aborted) return;
    validUntil = answer.sent + (answer.valid_seconds - 2) * 1000;
    clearTimeout(expiry);
    expiry = setTimeout(() => stop.abort(new Error(`lost the lock ${name}`)), validUntil - Date.now());
  }
  async function renew() {
    while (await sleep(1000, true, { signal: stop.signal })) {
      const answer = await call('POST', '/renew');
      if (answer.status === 200) extend(answer);
      if (answer.status === 410) throw new Error(`lost the lock ${name}: ${answer.message}`);
    }
  }

  try {
    const giveUp = Date.now() + 600_000;
    let grant;
    while ((grant = await call('PUT', '', { name, ttl_seconds: 30, wait_seconds: 5 })).status !== 200) {
      const repeat = grant.status === 429 || unavailable(grant);
      if (!repeat || Date.now() > giveUp) throw new Error(`no lock: ${grant.message}`);
      if (grant.state) continue;
      console.error(`trying again: ${grant.message}`);
      await sleep(1000);
    }
    extend(grant);
    renew().catch(error => stop.abort(error));
    await work(grant.token, stop.signal).finally(() => stop.signal.throwIfAborted());
    if (Date.now() >= validUntil) throw new Error(`lost the lock ${name}`);
  } finally {
    stop.abort();
    clearTimeout(expiry);
    // After that, the lease has ended anyway.
    const giveUp = Date.now() + 30_000;
    while (unavailable(await call('DELETE', '')) && validUntil && Date.now() < giveUp) await sleep(1000);
  }
}

await withLock('deploy', async (token, signal) => {
  for (let step = 0; step < 30; step++) {
    console.log('step', step, 'with token', token);
    await sleep(100, null, { signal });
  }
});
