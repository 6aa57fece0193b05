// Measures the kinds of cycles in turns. lab/bench/node starts it.
import { randomUUID } from 'node:crypto';
import http from 'node:http';
import { createRequire } from 'node:module';
import { connect } from '../../clients/node/dist/index.js';

const require = createRequire(import.meta.url);
const [Redis, Redlock] = [require('ioredis'), require('redlock').default];
const [port, redisPort, rounds, cycles, warmup] = process.argv.slice(2).map(Number);
const client = connect(`http://127.0.0.1:${port}`);
const redis = new Redis(redisPort, '127.0.0.1');
const redlock = new Redlock([redis]);
const agent = new http.Agent({ keepAlive: true });

function call(method, path, status, body) {
  return new Promise((resolve, reject) => {
    const headers = body && { 'content-type': 'application/json' };
    const request = http.request({ host: '127.0.0.1', port, method, path, headers, agent }, response => {
      let text = '';
      response.on('data', chunk => (text += chunk));
      response.on('end', () => (response.statusCode === status ? resolve(text) : reject(new Error(text))));
    });
    request.on('error', reject).end(body);
  });
}

const kinds = Object.entries({
  async 'bare node:http'() {
    const path = `/api/v1/requests/${randomUUID()}`;
    JSON.parse(await call('PUT', path, 200, JSON.stringify({ name: 'bench', ttl_seconds: 30 })));
    await call('DELETE', path, 204);
  },
  withLock: () => client.withLock('bench', async lease => lease.token),
  'withLock, with its signal': () => client.withLock('bench', async lease => lease.signal.aborted),
  'acquire and release': async () => (await client.acquire('bench')).release(),
  "Redlock's using": () => redlock.using(['bench'], 30_000, async signal => signal.aborted),
}).map(([name, cycle]) => ({ name, cycle, micros: [] }));

for (let round = 0; round < warmup + rounds; round++) {
  for (const turn of kinds.keys()) {
    const { cycle, micros } = kinds[(round + turn) % kinds.length];
    const before = process.cpuUsage();
    for (let count = 0; count < cycles; count++) await cycle();
    const { user, system } = process.cpuUsage(before);
    if (round >= warmup) micros.push((user + system) / cycles);
  }
}
redis.disconnect();

function spread(values, digits) {
  const sorted = values.toSorted((a, b) => a - b).map(value => value.toFixed(digits));
  return `${sorted[sorted.length >> 1]} [${sorted[0]}..${sorted.at(-1)}]`;
}

console.log(`Node ${process.version}: CPU time of a cycle, median [min..max] of ${rounds} rounds of ${cycles}`);
for (const { name, micros } of kinds) {
  const ratios = micros.map((value, round) => value / kinds[0].micros[round]);
  console.log(`${name.padEnd(26)} ${spread(micros, 0).padStart(18)} µs   ${spread(ratios, 2)} times the bare calls`);
}
