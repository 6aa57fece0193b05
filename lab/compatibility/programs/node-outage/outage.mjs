// A holder, a connected client and a daily job outlast an outage. Other calls of a new client fail.
import { connect } from 'claviger';
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const outcome = promise => promise.then(() => 'success').catch(error => error.name);
const run = job => outcome(job.run(() => {}));

const client = connect(undefined, { connectTimeoutMs: 60_000 });
const asked = performance.now();
await client.withLock('node-holder', async lease => {
  const { remainingMs } = lease;
  console.log(`the ttl is about 30 s: ${remainingMs <= 30_000 && remainingMs + performance.now() - asked > 27_000}`);
  fs.writeFileSync('outage', '');
  const began = performance.now();
  const read = outcome(client.records.get('node-absent'));
  const daily = run(connect().oncePer('node-patient', 'day'));
  const keyed = run(connect().once('node-keyed', 'v1'));
  console.log(`lock of a new client: ${await outcome(connect().acquire('node-plain'))}`);
  console.log(`it has tried for over 4 s: ${performance.now() - began > 4000}`);
  console.log(`job with a key: ${await keyed}`);
  await sleep(2000);
  fs.rmSync('outage');
  console.log(`read of the connected client: ${await read}`);
  console.log(`daily job: ${await daily}`);
  console.log(`the holder has its lock: ${lease.valid}`);
});
