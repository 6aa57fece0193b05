// Runs a piece of code in a process of its own, with a `client` and a `name`.
import assert from 'node:assert/strict';
import { server, start } from './servers.mjs';

export function program(name, code, { first = '', env, options = [] } = {}) {
  const text = `${first}
    import assert from 'node:assert/strict';
    import { once } from 'node:events';
    import { setTimeout as sleep } from 'node:timers/promises';
    const block = ms => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
    const client = (await import('claviger')).connect(), name = '${name}';
    ${code}`;
  const node = [process.execPath, ...options, '--expose-gc', '--input-type=module', '-e', text];
  const variables = { CLAVIGER_URL: server.url, CLAVIGER_CONNECT_TIMEOUT: '60s', ...env };
  return start('sh', ['-c', 'ulimit -n 128 && exec "$@"', '-', ...node], variables);
}

export async function outputOf(child) {
  assert.equal((await child.ended)[0], 0, child.output);
  return child.output;
}
