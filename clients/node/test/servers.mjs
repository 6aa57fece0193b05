// Starts real servers, proxies and programs on free ports of loopback.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { createHash, randomInt, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { tmpdir } from 'node:os';
import { createInterface } from 'node:readline';
import { buffer, json } from 'node:stream/consumers';
import { it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { connect } from 'claviger';

export const LIMIT = 60_000;
export const PACKAGE = fileURLToPath(new URL('..', import.meta.url));
assert(process.env.DIST, 'start the tests with clients/node/run-tests');
const PROGRAM = `${process.env.DIST}/bin/claviger`;
const work = mkdtempSync(`${tmpdir()}/claviger-node-`);
const children = [];
const warnings = [];
let latest = { title: 'the start of the server', began: 0 };

for (const name of Object.keys(process.env)) if (name.startsWith('CLAVIGER_')) delete process.env[name];
process.removeAllListeners('warning').on('warning', ({ message }) => warnings.push(message));
// This exit leaves no summary, so its message must tell a slow run from a test that hangs.
process.on('SIGTERM', () => {
  const [total, own] = [0, latest.began].map(since => Math.round(process.uptime() - since));
  console.error(`stopped by SIGTERM after ${total} s, ${own} s into: ${latest.title}`);
  process.exit(143);
});
process.on('exit', () => {
  stopAll();
  rmSync(work, { recursive: true, force: true, maxRetries: 5 });
});

export const stopAll = () => children.forEach(child => child.kill('SIGKILL'));
export const folder = () => mkdtempSync(`${work}/`);
export const warned = (name, pattern) => until(() => warnings.some(each => each.includes(name) && pattern.test(each)));
export const warningsOf = name => warnings.filter(each => each.includes(name));
export const aborted = signal => signal.aborted || once(signal, 'abort');
export const command = (...words) => run(PROGRAM, words);

export async function run(program, words, options = {}) {
  const running = promisify(execFile)(program, words, {
    timeout: 2 * LIMIT,
    cwd: PACKAGE,
    ...options,
    env: { ...process.env, ...options.env },
  });
  running.child.stdin.end();
  return (await running).stdout.trim();
}

/** Starts a program, and collects what it prints in `output`. */
export function start(program, words, env = {}, cwd = PACKAGE) {
  const child = Object.assign(spawn(program, words, { cwd, env: { ...process.env, ...env } }), { output: '' });
  for (const stream of [child.stdout, child.stderr]) stream.on('data', data => (child.output += data));
  children.push(child);
  return Object.assign(child, { ended: once(child, 'close') });
}

/** Packs the package, installs it into a new project as the guide says, and returns that project. */
export async function install(...others) {
  const [source, cwd] = [folder(), folder()];
  for (const file of ['src', 'build.mjs', 'package.json', 'tsconfig.json', '.gitignore'])
    cpSync(`${PACKAGE}/${file}`, `${source}/${file}`, { recursive: true });
  symlinkSync(`${PACKAGE}/node_modules`, `${source}/node_modules`);
  await run('npm', ['pack', '--offline', '--pack-destination', cwd], { cwd: source });
  const words = [others.length ? '--prefer-offline' : '--offline', '--no-audit', '--ignore-scripts', '--prefix', cwd];
  await run('npm', ['install', ...words, ...readdirSync(cwd), ...others], { cwd });
  return cwd;
}

/** Returns the first true result of a function. */
export async function until(condition) {
  for (const deadline = performance.now() + LIMIT; performance.now() < deadline; await sleep(20)) {
    const result = await condition();
    if (result) return result;
  }
  assert.fail(`this has not become true: ${condition}`);
}

// Below the range of outgoing connections, which could take the port of a server during its restart.
let nextPort = randomInt(10_000, 19_000);

export async function freePort() {
  const port = nextPort++;
  const probe = http.createServer().listen(port, '127.0.0.1');
  try {
    await once(probe, 'listening');
  } catch {
    return freePort();
  }
  await once(probe.close(), 'close');
  return port;
}

/** A durable server or a node. It keeps its ports over a restart. */
export const serve = (...options) => serveThrough([], ...options);

/** `wrapper` is a command that replaces itself with the server, such as prlimit. */
export async function serveThrough(wrapper, ...options) {
  const [home, port, nativePort] = [folder(), await freePort(), await freePort()];
  const ports = ['--text-port', nativePort, '--http-port', port, '--grpc-port', 'off', '--ipc-socket', 'off'];
  const env = { CLAVIGER_JAVA_OPTS: '-XX:TieredStopAtLevel=1 -Xmx256m', HOME: home };
  let child;
  const started = {
    port,
    url: `http://127.0.0.1:${port}`,
    async start() {
      child = start('env', [...wrapper, PROGRAM, 'serve', '--data-dir', `${home}/data`, ...ports, ...options], env);
      await until(() => /^ready$/m.test(child.output) || child.exitCode !== null);
      assert.equal(child.exitCode, null, child.output);
      return started;
    },
    kill: () => child.kill('SIGKILL') && child.ended,
    command: (verb, ...words) =>
      run(PROGRAM, [...verb.split(' '), '--url', `claviger://127.0.0.1:${nativePort}`, ...words], {
        env: { CLAVIGER_PASSWORD: started.password },
      }),
    async admin(path, query, method = 'GET') {
      const request = http.request(`${started.url}/api/v1/${path}?${new URLSearchParams(query)}`, {
        method,
        agent: false,
        auth: started.password && `:${started.password}`,
      });
      return json((await once(request.end(), 'response'))[0]);
    },
    state: async name => (await started.admin('lock', { name })).lock ?? { holders: [], waiters: [] },
    has: (name, kind, count) => until(async () => (await started.state(name))[kind].length === count),
    revoke: async name =>
      started.admin('unlock', { name, token: (await started.state(name)).holders[0].token }, 'POST'),
  };
  return started.start();
}

/** Starts a server for one test, with the identities `admin` and `lock`. Each has its name as its role and its password. */
export async function serveWithRoles(t) {
  const file = `${folder()}/access.yaml`;
  const identity = role =>
    `${role}:\n  passwords: ['sha256:${createHash('sha256').update(role).digest('hex')}']\n  allow: {'*': [${role}]}\n`;
  writeFileSync(file, identity('admin') + identity('lock'));
  const started = Object.assign(await serve('--access-file', file), { password: 'admin' });
  t.after(started.kill);
  return started;
}

const driver = start('java', [
  '-XX:TieredStopAtLevel=1',
  '-cp',
  process.env.LAB_CLASSPATH,
  'io.claviger.lab.interop.ProxyDriver',
]);
const answers = createInterface(driver.stdout)[Symbol.asyncIterator]();

async function drive(...words) {
  driver.stdin.write(`${words.join(' ')}\n`);
  return (await answers.next()).value ?? assert.fail(driver.output);
}

export const server = await serve();
await connect(server.url, { connectTimeoutMs: LIMIT }).withLock('warm-up', () => {});

/** Declares a test with a client, a name of its own, and ways to open what ends with it. */
export function test(title, body, timeout = 3 * LIMIT) {
  it(title, { timeout }, t => {
    latest = { title, began: process.uptime() };

    function open(url = server.url, options = {}) {
      const client = connect(url, { connectTimeoutMs: LIMIT, label: 'the test', ...options });
      t.after(() => client.close({ timeoutMs: 0 }));
      return client;
    }

    /** The testkit's fault proxy. `proxy('delay', 'TO_CLIENT', 500)` calls its method. */
    async function faultProxy(target = server) {
      const port = await drive('open', target.port);
      t.after(() => drive('close', port));
      return Object.assign((method, ...words) => drive(method, port, ...words), { url: `http://127.0.0.1:${port}` });
    }

    /** Returns the URL of a reverse proxy. `handle(request, forward, response)` returns `{ status, body, headers }`. */
    async function gateway(handle) {
      const listener = http.createServer(async (request, response) => {
        try {
          const { status, body, headers } = await handle(request, sent => forward(request, sent), response);
          response.writeHead(status, headers).end(body);
        } catch {
          response.writeHead(502).end();
        }
      });
      await once(listener.listen(0, '127.0.0.1'), 'listening');
      t.after(() => listener.close().closeAllConnections());
      return `http://127.0.0.1:${listener.address().port}`;
    }

    return body({ t, open, faultProxy, gateway, client: open(), name: `invoices/${randomUUID()}` });
  });
}

/** `body` is for a request that has been read. */
async function forward(request, body) {
  const { method, headers, url } = request;
  const call = http.request(server.url + url, { method, headers, agent: false });
  const [answer] = await once(body === undefined ? request.pipe(call) : call.end(body), 'response');
  return { status: answer.statusCode, body: await buffer(answer), headers: { etag: answer.headers.etag ?? '' } };
}
