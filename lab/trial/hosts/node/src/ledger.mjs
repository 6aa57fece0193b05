// Tells the judge what this instance does, in the format of lab/trial/README.md.
import { appendFileSync } from 'node:fs';

const { LEDGER, INSTANCE } = process.env;
const append = text => appendFileSync(LEDGER, `${(Date.now() / 1000).toFixed(3)} ${INSTANCE} ${text}\n`);

export const tick = () => append('tick');

/** Notes the beginning and the end of work. The work gets a step, which writes a row with a connection. */
export async function record(lease, key, work) {
  const note = what => append(`${what} ${lease.name} ${lease.token} ${key}`);
  let outcome = 'failed';
  note('begin');
  try {
    await work(connection => {
      note('step');
      return connection.query('INSERT INTO fenced_write (lock, token) VALUES ($1, $2)', [lease.name, lease.token]);
    });
    outcome = 'succeeded';
  } finally {
    note(lease.valid ? outcome : 'lost');
  }
}
