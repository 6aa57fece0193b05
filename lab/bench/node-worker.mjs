// What the worker thread adds to a new process that takes one lock. lab/bench/node starts it.
import { execFileSync } from 'node:child_process';

const [port, rounds] = process.argv.slice(2).map(Number);
const entry = new URL('../../clients/node/dist/index.js', import.meta.url);

/** A read opens the connection without the thread. The pause lets the thread finish its start. */
const code = `import { setTimeout as sleep } from 'node:timers/promises';
  import { connect } from '${entry}';
  const client = connect('http://127.0.0.1:${port}');
  await client.records.get('bench');
  await sleep(500);
  const [cpu, rss, began] = [process.cpuUsage(), process.memoryUsage.rss(), performance.now()];
  const grantedMs = await client.withLock('bench', () => performance.now() - began);
  await sleep(500);
  const { user, system } = process.cpuUsage(cpu);
  console.log(JSON.stringify([grantedMs, (user + system) / 1000, (process.memoryUsage.rss() - rss) / 2 ** 20]));`;

const samples = Array.from({ length: rounds }, () =>
  JSON.parse(execFileSync(process.execPath, ['--input-type=module', '-e', code])),
);
console.log(`The first lock of a process, which starts the worker thread: median [min..max] of ${rounds} processes`);
for (const [index, what] of ['ms until the work begins', 'ms of CPU time', 'MiB of resident memory'].entries()) {
  const sorted = samples.map(sample => sample[index]).sort((a, b) => a - b);
  const [median, min, max] = [rounds >> 1, 0, -1].map(at => sorted.at(at).toFixed(1));
  console.log(`${`${median} [${min}..${max}]`.padStart(24)} ${what}`);
}
