// A leader gives close() a long timeout, but its container is killed 10 s after TERM.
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
    clearTimeout(kill);
  };
  client.withLock('patient-leader', lead).catch(console.error);
});
const kill = setTimeout(() => process.exit(137), 10_000);
await client.close({ timeoutMs: 25_000, ...JSON.parse(process.env.CLOSE_OPTIONS ?? '{}') });
console.log('closed');
