// The workers of lab/limit-trial in Node. The argument is the URL.
import { createInterface } from 'node:readline';
import { connect } from '../../clients/node/dist/index.js';

const client = connect(process.argv[2], { connectTimeoutMs: 60_000 });
const leases = new Map();

async function askAgain(worker, limit) {
  try {
    await leases.get(worker)?.release();
    leases.set(worker, await client.acquire('api', { limit: Number(limit) }));
    console.log(worker);
  } catch (failure) {
    console.log(`${worker} in Node: ${failure}`);
  }
}

console.log('ready');
for await (const line of createInterface(process.stdin)) askAgain(...line.split(' '));
