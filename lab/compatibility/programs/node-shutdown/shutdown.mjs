// close() gives work its time before it aborts the signal, and never aborts a job.
import { connect } from 'claviger';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

const open = () => connect(undefined, { connectTimeoutMs: 60_000 });
let isClosed = false;

/** Closes a client as soon as its work has begun. */
async function closeDuring(title, options, work) {
  const client = open();
  let ended;
  await new Promise(begins => {
    ended = work(client, begins).catch(error => error.name);
  });
  await client.close(options);
  isClosed = true;
  console.log(`${title}: ${await ended}`);
  isClosed = false;
}

await closeDuring('leader', {}, (client, begins) =>
  client.withLock('node-default', async lease => {
    const began = performance.now();
    begins();
    await once(lease.signal, 'abort');
    console.log(`by default, the abort comes after 5 s: ${performance.now() - began > 4900}`);
  }),
);
await closeDuring('work within a long timeout', { timeoutMs: 120_000 }, (client, begins) =>
  client.withLock('node-long', async lease => {
    begins();
    await sleep(6000);
    return client.withLock('node-nested', () => `aborted ${lease.signal.aborted}, closed ${isClosed}`);
  }),
);
await closeDuring('slow leader', { timeoutMs: 200 }, (client, begins) =>
  client.withLock('node-short', async lease => {
    begins();
    await once(lease.signal, 'abort');
    await sleep(2500);
    console.log(`a short timeout also limits the wait after the abort: ${isClosed}`);
    console.log(`the lock is still taken: ${!(await open().tryAcquire('node-short', { timeoutMs: 1000 }))}`);
  }),
);
let withdrawn;
await closeDuring('the job ran', { timeoutMs: 200 }, async (client, begins) => {
  const { ran } = await client.once('node-running', 'v1').run(async attempt => {
    const standBy = client.once('node-running', 'v2').run(() => {});
    withdrawn = standBy.catch(error => error.name);
    begins();
    while (!isClosed) await sleep(50);
    await sleep(500);
    console.log(`a job is aborted: ${attempt.signal.aborted}`);
  });
  return ran;
});
console.log(`stand-by: ${await withdrawn}`);
