// A service with requests, a long and a frequent job, and a watch. The times of the jobs are also in host.json.
import { once } from 'node:events';
import http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { LockBusyError, connect } from 'claviger';
import cron from 'node-cron';
import { pool, transaction } from './database.mjs';
import { record, tick } from './ledger.mjs';
import { followPrices } from './prices.mjs';

const REPORT_MS = 10_000;
const PAGE_MS = 250;
const COUNT_MS = 30;

const client = connect();
const prices = followPrices(client);

/** Logs the failure of work under a lock, and passes it on. */
const logged = (name, work) =>
  work.catch(error => {
    if (!(error instanceof LockBusyError)) console.error(`ERROR under '${name}': ${error}`);
    throw error;
  });

const write = (lease, key = '') => record(lease, key, step => transaction(lease, step));

const routes = {
  'GET /ready': () => {},
  'GET /catalogue': () => pool.query('SELECT 1').then(() => prices.all()),
  'POST /orders': id => logged(`orders/${id}`, client.withLock(`orders/${id}`, write)),
  'POST /stock': () => {
    const count = lease => record(lease, '', step => sleep(COUNT_MS).then(() => transaction(lease, step)));
    return logged('stock', client.withLock('stock', count, { timeoutMs: 2000 }));
  },
  'POST /refunds': id => {
    const job = client.once(`refunds/${id}`, 'paid');
    return logged(
      `refunds/${id}`,
      job.run(({ lease, key }) => write(lease, key)),
    );
  },
  'POST /prices': id => prices.change(id),
};

const server = http.createServer(async ({ method, url }, response) => {
  const [, path, id] = url.split('/');
  try {
    response.end(JSON.stringify(await routes[`${method} /${path}`](id)));
  } catch (error) {
    const isBusy = error instanceof LockBusyError;
    if (!isBusy) console.error(`ERROR ${method} ${url}: ${error}`);
    response.writeHead(isBusy ? 409 : 500).end();
  }
});
server.listen(process.env.PORT, '127.0.0.1');

const task = cron.schedule('*/30 * * * * *', report, { timezone: 'UTC', missedExecutionTolerance: 60_000 });

async function report({ date }) {
  const job = client.onceAt('report', date, task.getNextRun(), { atMostMs: 3_600_000 });
  const pages = ({ lease, signal }) =>
    record(lease, '', async step => {
      for (const end = Date.now() + REPORT_MS; Date.now() < end;) {
        await sleep(PAGE_MS, undefined, { signal });
        await transaction(lease, step);
      }
    });
  await logged('report', job.run(pages));
}

const refresh = setInterval(() => pool.query('SELECT 1').then(tick, error => console.error(`ERROR ${error}`)), 1000);

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, async () => {
    clearInterval(refresh);
    await task.stop();
    await once(server.close(), 'close');
    await client.close({ timeoutMs: 25_000 });
    await pool.end();
  });
}
