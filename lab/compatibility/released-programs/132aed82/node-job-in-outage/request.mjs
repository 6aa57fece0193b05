// A web request starts a daily job, and must get an error while the server is away.
import { connect } from 'claviger';
import fs from 'node:fs';

fs.writeFileSync('outage', '');
setTimeout(() => fs.rmSync('outage'), 60_000).unref();
const job = connect().oncePer('node-request', 'day');
await job.run(() => console.log('ran after the outage')).catch(error => console.log(error.name));
