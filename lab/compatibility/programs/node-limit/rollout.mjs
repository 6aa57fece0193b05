// A limit grows from 2 to 4 while it is in use. A holder with the smaller limit counts for more, until it leaves.
import { connect } from 'claviger';

const client = connect(undefined, { connectTimeoutMs: 60_000 });
const old = await client.acquire('node-api', { limit: 2, ttlMs: 600_000 });
const fits = async () => Boolean(await client.tryAcquire('node-api', { limit: 4, ttlMs: 600_000 }));
console.log('beside the old holder:', await fits(), await fits(), await fits());
await old.release();
console.log('after it has left:', await fits(), await fits(), await fits());
await client.close({ timeoutMs: 0 });
