// A real application of Next.js, with each of its bundlers. `run-tests --next` runs this file.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { LIMIT, freePort, install, server, start, test, until } from '../servers.mjs';

const PACKAGES = ['next@16.5.3', 'react@19.3.1', 'react-dom@19.3.1'];
const ROUTE = `import { LockBusyError, connect } from 'claviger';

const client = connect();

export function POST() {
  return client.withLock('next', async guard => {
    const error = await client.acquire('next', { timeoutMs: 0 }).catch(each => each);
    await client.records.put('next', 'a', { guard });
    return Response.json([error.name, error instanceof LockBusyError, await client.records.get('next')]);
  });
}`;

test(
  'Next.js builds without a server, and its errors keep their names',
  async () => {
    const cwd = await install(...PACKAGES);
    mkdirSync(`${cwd}/app/orders`, { recursive: true });
    writeFileSync(`${cwd}/app/orders/route.js`, ROUTE);
    const next = (words, env) =>
      start(process.execPath, ['node_modules/.bin/next', ...words], { NEXT_TELEMETRY_DISABLED: '1', ...env }, cwd);
    for (const bundler of ['--turbopack', '--webpack']) {
      const build = next(['build', bundler]);
      assert.equal((await build.ended)[0], 0, build.output);
      assert.doesNotMatch(build.output, /claviger[/W]/i);
      const port = await freePort();
      const application = next(['start', '--hostname', '127.0.0.1', '--port', port], { CLAVIGER_URL: server.url });
      const answer = await until(() => fetch(`http://127.0.0.1:${port}/orders`, { method: 'POST' }).catch(() => {}));
      assert.equal(answer.status, 200, application.output);
      const [name, isBusy, record] = await answer.json();
      assert.deepEqual([name, isBusy, record.text], ['LockBusyError', true, 'a']);
      application.kill('SIGKILL');
    }
  },
  10 * LIMIT,
);
