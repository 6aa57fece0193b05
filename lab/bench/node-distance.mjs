// Measures the time of an acquire at a distance. lab/bench/node starts it. The callers of one client acquire their own names,
// after a random pause of up to two round trips. The clients take turns in each round, and two earlier rounds warm them up.
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../../clients/node/dist/index.js';

const [WARMUP_ROUNDS, SETTLE_MS] = [2, 200];
const require = createRequire(import.meta.url);
const [Redis, Redlock] = [require('ioredis'), require('redlock').default];
const [port, redisPort, distance, rounds, measureMs, ...counts] = process.argv.slice(2).map(Number);
const client = connect(`http://127.0.0.1:${port}`);
const redis = new Redis(redisPort, '127.0.0.1');
const redlock = new Redlock([redis]);

async function turn(withLock, callers) {
  const [start, times] = [performance.now() + SETTLE_MS, []];
  async function call(_, number) {
    while (performance.now() < start + measureMs) {
      await sleep(Math.random() * 2 * distance);
      const began = performance.now();
      await withLock(`bench/${number}`, async () => began >= start && times.push(performance.now() - began));
    }
  }
  await Promise.all(Array.from({ length: callers }, call));
  return times;
}

const percentile = (values, percent) =>
  values.toSorted((a, b) => a - b)[Math.ceil((values.length * percent) / 100) - 1];
const figures = turns =>
  [50, 99]
    .map(percent => percentile(turns.flat(), percent).toFixed(1))
    .join('/')
    .padEnd(12);

console.log(
  `\nAn acquire ${distance} ms from the server, in ms: p50/p99 of ${rounds} rounds, and the ratio of each round's p50`,
);
for (const callers of counts) {
  const [ours, theirs] = [[], []];
  for (let round = -WARMUP_ROUNDS; round < rounds; round++) {
    const own = await turn((name, work) => client.withLock(name, work), callers);
    const peer = await turn((name, work) => redlock.using([name], 30_000, work), callers);
    if (round < 0) continue;
    ours.push(own);
    theirs.push(peer);
  }
  const ratios = ours.map((times, round) => percentile(times, 50) / percentile(theirs[round], 50));
  const [median, min, max] = [percentile(ratios, 50), Math.min(...ratios), Math.max(...ratios)].map(each =>
    each.toFixed(2),
  );
  console.log(
    `${String(callers).padStart(4)} callers   claviger ${figures(ours)} Redlock ${figures(theirs)} ${median} [${min}..${max}]`,
  );
}
redis.disconnect();
