import { setTimeout as sleep } from 'node:timers/promises';
import { UnavailableError } from 'claviger';

const KEY = 'prices/tea';
const PATIENCE_MS = 10_000;

/** Keeps the prices in memory. `change` fails unless the watch shows its write, so the judge sees a watch that is stuck. */
export function followPrices(client) {
  let prices = new Map();
  let watch = client.records.watch('prices/');
  async function follow() {
    for await (const change of watch) {
      if (change.type === 'snapshot') prices = new Map(change.records.map(each => [each.key, each]));
      else if (change.type === 'put') prices.set(change.record.key, change.record);
      else prices.delete(change.key);
    }
  }
  // An outage ends a watch only before its first snapshot. After any other error, the instance ends.
  function failed(error) {
    console.error(`ERROR ${error}`);
    if (!(error instanceof UnavailableError)) process.exit(1);
    watch = client.records.watch('prices/');
    follow().catch(failed);
  }
  follow().catch(failed);
  return {
    all: () => [...prices.values()],
    async change(cents) {
      const version = await client.records.put(KEY, cents);
      const end = Date.now() + PATIENCE_MS;
      while (!(watch.isCurrent && prices.get(KEY)?.version >= version)) {
        if (Date.now() > end) throw new Error('the watch does not show the new price');
        await sleep(20);
      }
    },
  };
}
