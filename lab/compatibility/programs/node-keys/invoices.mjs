// A run with a key of your own stays for ever, unless it has a time to keep.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'claviger';

const client = connect(undefined, { connectTimeoutMs: 60_000 });
const jobs = [client.once('node-invoice', '1'), client.once('node-invoice', '2', { keepMs: 1000 })];
for (const job of jobs) console.log('first call ran:', (await job.run(() => {})).ran);
await sleep(2000);
for (const job of jobs) console.log('later call ran:', (await job.run(() => {})).ran);
await client.close();
