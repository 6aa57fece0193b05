// usage: features-node.mjs PACKAGE URL. The features of the Node package; see features_driver.py.
import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';

const { connect } = await import(process.argv[2]);
const client = connect(process.argv[3]);
const { records } = client;
const CONTENDERS = 4;
const VALUE = 'v'.repeat(100);
const nothing = () => undefined;

async function times(count, work) {
  for (let number = 0; number < count; number++) await work(number);
}

const features = {
  read: (count, name) => times(count, () => records.get(name)),
  lock: (count, name) => times(count, number => client.withLock(`${name}/${number}`, nothing)),
  async held(count, name) {
    const leases = [];
    await times(count, async number => leases.push(await client.acquire(`${name}/${number}`)));
    await times(count, number => leases[number].release());
  },
  async contended(count, name) {
    const contend = async () => {
      while (count-- > 0) await client.withLock(name, nothing);
    };
    await Promise.all(Array.from({ length: CONTENDERS }, contend));
  },
  limit: (count, name) => times(count, () => client.withLock(name, nothing, { limit: 3 })),
  async pool(count, name) {
    const pool = client.pool(name, ['a', 'b', 'c']);
    await times(count, () => pool.withItem(nothing));
  },
  record: (count, name) =>
    times(count, async number => {
      await records.put(`${name}/${number}`, VALUE);
      assert.equal((await records.get(`${name}/${number}`)).text, VALUE);
    }),
  listing: async (count, name) => assert.equal((await records.list(`${name}/`)).length, count),
  async watch(count, name) {
    const [changes, seen] = [records.watch(`${name}/`), new Set()];
    await changes.next();
    await times(count, number => records.put(`${name}/${number}`, VALUE));
    for await (const change of changes) {
      for (const { key } of change.records ?? [change.record]) seen.add(key);
      if (seen.size === count) break;
    }
  },
  job: (count, name) =>
    times(count, async number => assert.ok((await client.once(name, `${number}`).run(nothing)).ran)),
};

for await (const line of createInterface({ input: process.stdin })) {
  const [feature, count, name] = line.split(' ');
  await features[feature](Number(count), name);
  console.log('done');
}
