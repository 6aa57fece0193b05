// close({ abort: true }) signals a leader at once, and spares a running job.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'claviger';

const options = { connectTimeoutMs: 60_000 };
const [leader, worker] = [connect(undefined, options), connect(undefined, options)];
let closed;

async function lead({ signal }) {
  const aborted = once(signal, 'abort');
  closed = leader.close({ abort: true, timeoutMs: 3_600_000 });
  await aborted;
  console.log('the leader saves its position');
}
await leader.withLock('node-abort-leader', lead).catch(() => {});
await closed;

const outcome = await worker.once('node-abort-job', 'v1').run(async ({ signal }) => {
  closed = worker.close({ abort: true, timeoutMs: 3_600_000 });
  await sleep(1000);
  console.log('the job was signalled:', signal.aborted);
});
await closed;
console.log('the job ran:', outcome.ran);
