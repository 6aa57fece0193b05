// The attempts and results of run-once jobs, and a module that a build imports without a URL.
import { connect } from 'claviger';

const client = connect(undefined, { connectTimeoutMs: 60_000 });
for (let call = 0; call < 4; call++) {
  const job = client.once('node-failing', 'v1');
  await job.run(() => JSON.parse('{')).catch(error => console.log(`failing job: ${error.name}`));
}
for (const call of [1, 2]) {
  const { ran, result } = await client.oncePer('node-daily', 'day').run(() => ({ call }));
  console.log(`daily job: ${ran} ${result && Buffer.from(result)}`);
}

delete process.env.CLAVIGER_URL;
connect();
console.log('connect() without a URL returns');
