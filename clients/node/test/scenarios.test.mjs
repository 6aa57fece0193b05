// Runs clients/scenarios.txt, which describes the steps.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { jobStepsFor } from './job-steps.mjs';
import { PACKAGE, aborted, serveWithRoles, server as shared, test } from './servers.mjs';

const OPTIONS = { ttl: 'ttlMs', timeout: 'timeoutMs', at_least: 'atLeastMs' };

function stepsFor(server, name, proxy, proxied, direct) {
  const [requests, leases, told] = [{}, {}, new Set()];
  let lastToken = 0n;
  return {
    proxy,
    ask(id, ...words) {
      const options = words.map(word => word.split('=')).map(([key, value]) => [OPTIONS[key], 1000 * value]);
      const controller = new AbortController();
      const grant = (id < 'X' ? proxied : direct).acquire(name, {
        ...Object.fromEntries(options),
        signal: controller.signal,
      });
      requests[id] = { controller, grant };
    },
    take(id, ...words) {
      this.ask(id, ...words);
      return this.granted(id);
    },
    async granted(id) {
      const { token, signal } = (leases[id] = await requests[id].grant);
      signal.addEventListener('abort', () => told.add(id));
      assert.deepEqual(
        (await server.state(name)).holders.map(each => BigInt(each.token)),
        [token],
      );
      assert(token > lastToken);
      lastToken = token;
    },
    cancel(id) {
      requests[id].controller.abort();
      return assert.rejects(requests[id].grant, { name: 'AbortError' });
    },
    release: id => leases[id].release(),
    valid: (id, most = Infinity) => assert(leases[id].valid && leases[id].remainingMs <= 1000 * most),
    told: id => assert(told.has(id)),
    lost: id => aborted(leases[id].signal),
    holders: count => server.has(name, 'holders', Number(count)),
    waiters: count => server.has(name, 'waiters', Number(count)),
    async create(id) {
      const version = await proxied.records.put(name, 'a', { ifAbsent: true, ...(id && { guard: leases[id] }) });
      assert.equal((await direct.records.get(name)).version, version);
    },
    delete: async () => assert(await proxied.records.delete(name)),
    revoke: () => server.revoke(name),
    unlock: () => server.command('unlock', name, '--all', '--now'),
    restart: () => server.kill().then(server.start),
    pause: seconds => sleep(1000 * seconds),
    end: () => Promise.allSettled(Object.values(leases).map(lease => lease.release())),
  };
}

/** Returns nothing for a line of other callers. */
function ownPart(line) {
  const [, callers = 'node', rest] = /^\s*(?:\[(.*)\] )?(.*)/.exec(line);
  return callers.split(' ').includes('node') ? rest : undefined;
}

for (const scenario of readFileSync(`${PACKAGE}/../scenarios.txt`, 'utf8').trim().split('\n\n').slice(1)) {
  const [heading, ...lines] = scenario.split('\n');
  const title = ownPart(heading);
  if (!title) continue;
  test(title, async ({ t, name, open, faultProxy }) => {
    const server = scenario.includes('role=') ? await serveWithRoles(t) : shared;
    const proxy = await faultProxy(server);
    const [proxied, direct] = [proxy, server].map(({ url }) => open(url, { password: server.password }));
    const steps = {
      ...stepsFor(server, name, proxy, proxied, direct),
      ...jobStepsFor(server, name, proxy, direct, open),
    };
    const perform = async ([verb, ...words]) =>
      verb.endsWith('Error') ? assert.rejects(perform(words), { name: verb }) : steps[verb](...words);
    for (const line of [...lines, 'proxy heal', 'endHosts', 'end']) {
      const step = ownPart(line);
      if (!step) continue;
      await perform(step.split(' ')).catch(cause => Promise.reject(new Error(line, { cause })));
    }
  });
}
