// Leads until its signal is aborted, and then needs 2 s to save its position. A deployment exits after close().
import { connect } from 'claviger';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

const client = connect(undefined, { connectTimeoutMs: 60_000 });
await new Promise(leads => {
  const lead = async lease => {
    leads();
    await once(lease.signal, 'abort');
    await sleep(2000);
    console.log('saved');
  };
  client.withLock('leader', lead, { ttlMs: 600_000 }).catch(console.error);
});
await client.close();
console.log('closed');
const successor = connect(undefined, { connectTimeoutMs: 60_000 });
await successor.withLock('leader', () => console.log('the successor leads'), { timeoutMs: 60_000 });
