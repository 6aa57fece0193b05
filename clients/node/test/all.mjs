// Runs the files of tests in one process, so that they share a server.
import { readdirSync } from 'node:fs';
import { after, describe } from 'node:test';
import { PACKAGE, stopAll } from './servers.mjs';

const all = readdirSync(`${PACKAGE}/test`).flatMap(file => /(.*)\.test\.mjs$/.exec(file)?.[1] ?? []);

describe('claviger', async () => {
  after(stopAll);
  for (const name of process.argv.length > 2 ? process.argv.slice(2) : all) await import(`./${name}.test.mjs`);
});
