// A failed run records the type of its error, and the message only on request.
import { connect } from 'claviger';

const client = connect(undefined, { connectTimeoutMs: 60_000 });
for (const options of [{}, { recordErrorMessages: true }]) {
  const job = client.once('node-export', 'v1', { ttlMs: 600_000, ...options });
  await job.run(() => Promise.reject(new RangeError('customer 7'))).catch(() => {});
  const record = await client.records.get('.claviger/once/node-export/v1');
  const reason = new URLSearchParams(record.text).get('reason');
  console.log(`type: ${reason.includes('RangeError')}, message: ${reason.includes('customer 7')}`);
}
await client.close();
