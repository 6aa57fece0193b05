import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { AccessDeniedError, connect } from 'claviger';
import { parseUrl } from '../dist/url.js';
import { LIMIT, command, folder, freePort, run, serve, server, test, until, warned, warningsOf } from './servers.mjs';

test("H7 a proxy's 502 is repeated, before and after the server has the call", async ({ open, gateway, name }) => {
  const tries = {};
  const url = await gateway(async (request, forward) => {
    request.url = request.url.slice('/locks'.length);
    const count = (tries[request.method + request.url] = (tries[request.method + request.url] ?? 0) + 1);
    const answer = count > 1 && (await forward());
    return count > 2 ? answer : { status: 502, body: '<html>Bad Gateway</html>' };
  });
  const client = open(`${url}/locks/`);
  await client.withLock(name, guard => client.records.put(name, 'a', { guard, ifAbsent: true }));
  assert.deepEqual((await server.state(name)).holders, []);
});

test('H11 the id of a request is never in its URL', async ({ open, gateway, name }) => {
  const urls = [];
  const url = await gateway((request, forward) => {
    urls.push(request.url.replace(/.*requests.|\?.*/g, ''));
    return forward();
  });
  await open(url).withLock(name, () => until(() => urls.includes('-/renew')), { ttlMs: 3000 });
  assert.deepEqual(new Set(urls), new Set(['-', '-/renew']));
  assert.deepEqual((await server.state(name)).holders, []);
});

test('a token above 2^53 stays exact', async ({ open, gateway, name }) => {
  let fence;
  const url = await gateway(async (request, forward) => {
    fence ??= request.headers['claviger-fence'];
    const answer = await forward();
    return { ...answer, body: String(answer.body).replace(/"token":\d+/, '"token":9007199254740993') };
  });
  const client = open(url);
  await client.withLock(name, async guard => {
    assert.equal(guard.token, 9007199254740993n);
    await assert.rejects(client.records.put(name, 'a', { guard }));
  });
  assert.match(fence, /=9007199254740993$/);
});

test("another program's answer is no grant and no absent record, and no error shows a secret", async ({
  open,
  gateway,
  name,
}) => {
  for (const status of [200, 302, 403, 404, 500]) {
    let id;
    const url = await gateway(({ url, headers }) => {
      id ??= headers['claviger-request'];
      return {
        status,
        body: JSON.stringify({ error: `${url} ${headers['claviger-request']} ${headers.authorization}` }),
      };
    });
    const client = open(url, { password: 'sesame' });
    const errors = [
      await client.withLock(name, assert.fail).catch(error => error),
      await client.records.get(name).catch(error => error),
    ];
    for (const error of errors) assert.match(error.name, /Rejected|AccessDenied/);
    assert.doesNotMatch(
      inspect([errors, client], { depth: null, showHidden: true }),
      new RegExp(`${id}|sesame|${btoa(':sesame')}`),
    );
  }
});

test('K4 a single try does not wait for a server that has gone, and a write says if it perhaps happened', async ({
  open,
  faultProxy,
  name,
}) => {
  const check = async (fault, message, maybeApplied) => {
    const proxy = await faultProxy();
    const client = open(proxy.url, { connectTimeoutMs: Infinity, reconnectTimeoutMs: Infinity });
    await proxy(...fault);
    const tries = [
      ...Array.from({ length: 500 }, () => client.tryAcquire(name)),
      ...Array.from({ length: 500 }, () => client.acquire(name, { timeoutMs: 100 })),
      client.pool(name, ['a']).tryAcquire(),
      client.once(name, 'v1', { timeoutMs: 0 }).run(assert.fail),
    ].map(each => assert.rejects(each, { name: 'UnavailableError', message }));
    await Promise.all([
      ...tries,
      assert.rejects(open(proxy.url, { connectTimeoutMs: 100 }).records.put(name, 'a'), { maybeApplied }),
    ]);
  };
  await Promise.all([check(['refuse'], /refused/, false), check(['hold', 'TO_SERVER'], /no answer/, true)]);
});

test('H5 W3 a holder, a waiter and a watch survive the death of the leader', async ({ t, open, name }) => {
  const members = `a=127.0.0.1:${await freePort()},b=127.0.0.1:${await freePort()},c=127.0.0.1:${await freePort()}`;
  const nodes = await Promise.all([...'abc'].map(node => serve('--node', node, '--cluster', members)));
  t.after(() => nodes.forEach(node => node.kill()));
  // A node closes its connections when the first election ends.
  const leading = await until(async () =>
    (await nodes[0].admin('server').catch(() => ({}))).nodes?.find(node => node.leads),
  );
  const leader = nodes['abc'.indexOf(leading.name)];
  const client = open([...new Set([leader, ...nodes])].map(node => node.url));
  const guard = await client.acquire(name, { ttlMs: 2 * LIMIT });
  const waiting = client.withLock(name, lease => lease.token);
  const watch = client.records.watchKey(name);
  await watch.next();
  const changed = watch.next();
  await leader.has(name, 'waiters', 1);
  await leader.kill();
  await client.records.put(name, 'still held', { guard });
  await guard.release();
  assert((await waiting) > guard.token);
  const { value } = await changed;
  assert.equal(value.record.text, 'still held');
});

test('TLS, a client certificate and a password come from options or variables', async ({ t, open, name }) => {
  const dir = folder();
  await command('certs', 'init', '--dir', dir, '127.0.0.1');
  writeFileSync(`${dir}/secret`, 'pä:ss\n');
  const files = {
    'tls-cert': 'server.pem',
    'tls-key': 'server-key.pem',
    'client-ca': 'client.pem',
    'password-file': 'secret',
  };
  const secure = await serve(...Object.entries(files).map(([option, file]) => `--${option}=${dir}/${file}`));
  t.after(secure.kill);
  const tls = { tlsCa: `${dir}/ca.pem`, tlsCert: `${dir}/client.pem`, tlsKey: `${dir}/client-key.pem` };
  const lock = options => open(secure.url.replace('http', 'https'), options).withLock(name, lease => lease.valid);
  const fromWindows = async encoding => {
    writeFileSync(`${dir}/windows`, '\ufeff"pä:ss" \r\nnotes\r\n', encoding);
    return lock({ ...tls, passwordFile: `${dir}/windows` });
  };
  assert(await fromWindows('utf8'));
  await assert.rejects(fromWindows('utf16le'), /is not UTF-8\. Save it/);
  const env = {
    CLAVIGER_URL: ' "127.0.0.1"\r',
    CLAVIGER_HTTP_PORT: secure.port,
    CLAVIGER_CONNECT_TIMEOUT: '1m 30s',
    CLAVIGER_PASSWORD: 'pä:ss\r',
    CLAVIGER_TLS_CA: tls.tlsCa,
    CLAVIGER_TLS_CERT: tls.tlsCert,
    CLAVIGER_TLS_KEY: tls.tlsKey,
  };
  // The exit lets the worker thread connect too.
  assert.equal(
    await run(
      process.execPath,
      ['-e', `require('claviger').connect().once('a', 'k').run(() => (console.log('held'), process.exit(0)))`],
      {
        env,
      },
    ),
    'held',
  );
  await assert.rejects(lock({ ...tls, password: 'wrong' }), AccessDeniedError);
  await assert.rejects(lock({ ...tls, tlsCa: undefined, connectTimeoutMs: Infinity }), /certificate is not trusted/);
  const https = secure.url.replace('http', 'https');
  await assert.rejects(connect(https).oncePer(name, 'month').run(assert.fail), /certificate is not trusted/);
  await assert.rejects(
    connect(https, { tlsCa: tls.tlsCa }).oncePer(name, 'month').run(assert.fail),
    /refuses the client cert/,
  );

  await command('certs', 'init', '--dir', `${dir}/other`, '127.0.0.1');
  const rotating = open(https, { ...tls, tlsCa: `${dir}/other/ca.pem`, passwordFile: `${dir}/secret` });
  await assert.rejects(rotating.records.get(name), /certificate is not trusted/);
  copyFileSync(tls.tlsCa, `${dir}/other/ca.pem`);
  assert.equal(await rotating.records.get(name), undefined);
});

test('a replaced client certificate is presented after a refusal', async ({ t, open, name }) => {
  const dir = folder();
  for (const each of ['old', 'new']) await command('certs', 'init', '--dir', `${dir}/${each}`, '127.0.0.1');
  const read = file => readFileSync(`${dir}/${file}`);
  const { fingerprint } = new X509Certificate(read('new/client.pem'));
  const tls = {
    cert: read('old/server.pem'),
    key: read('old/server-key.pem'),
    requestCert: true,
    rejectUnauthorized: false,
  };
  const listener = createServer(tls, ({ socket }, response) =>
    response
      .writeHead(socket.getPeerCertificate().fingerprint === fingerprint ? 404 : 401)
      .end('{"code": "no_record"}'),
  );
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  t.after(() => listener.close().closeAllConnections());
  const files = { tlsCa: `${dir}/old/ca.pem`, tlsCert: `${dir}/old/client.pem`, tlsKey: `${dir}/old/client-key.pem` };
  const { records } = open(`https://127.0.0.1:${listener.address().port}`, files);
  await assert.rejects(records.get(name), AccessDeniedError);
  for (const file of ['client.pem', 'client-key.pem']) copyFileSync(`${dir}/new/${file}`, `${dir}/old/${file}`);
  assert.equal(await records.get(name), undefined);
});

test('a slow address of a host gets a second before the next is tried', async ({ t, client, name }) => {
  const connecting = t.mock.method(Socket.prototype, 'connect');
  await client.records.get(name);
  assert.equal(connecting.mock.calls[0].arguments.flat()[0].autoSelectFamilyAttemptTimeout, 1000);
});

test('URLs are read as in Python, and a wrong setting is refused without its secret', async () => {
  const servers = url => parseUrl(url).servers.map(each => each.name + each.path);
  assert.deepEqual(servers('claviger://a:7654, [::1]'), ['a:3145/api/v1/', '[::1]:3145/api/v1/']);
  assert.deepEqual(servers('claviger://a?eager-send=true'), ['a:3145/api/v1/']);
  assert.deepEqual(servers('HTTP://lock1:1/x/api/v1/,lock2'), ['lock1:1/x/api/v1/', 'lock2:80/api/v1/']);
  await warned('lock2', /has no port/);
  for (const [url, options, message] of [
    ['http://me:sesame@a', {}, /must not contain/],
    ['http://a?password=sesame', {}, /not an option/],
    ['postgres://me:sesame@a', {}, /only in Java, in Python and on the command line/],
    ['postgresql://me:sesame@a', {}, /only in Java, in Python and on the command line/],
    ['dynamodb://a', {}, /only in Java and on the command line/],
    ['a:7000', {}, /HTTP port/],
    ['http://a:70000', {}, /65535/],
    ['http://a', { tls: true }, /Write https/],
    ['localhost', { passwordFile: 'sesame' }, /cannot be read/],
    ['localhost', { password: 'sesame\nmore' }, /line break/],
  ]) {
    assert.throws(
      () => connect(url, options),
      error => message.test(error.message) && !inspect(error).includes('sesame'),
    );
  }
});

const KEY = '-----BEGIN PRIVATE KEY-----\nMIGHsesame/AgEA\n-----END PRIVATE KEY-----\n';
const HANDLE = `claviger-handle.${'sesame'.repeat(13)}.0badcafe`;

test('connect accepts a long host name, and leaves its lookup to the first call', async () => {
  await connect(`http://${'a'.repeat(64)}.invalid`).close();
});

test('a password goes to another host in plain text only on request', async () => {
  const password = 'secret';
  assert.throws(() => connect('localhost,lock1', { password }), /the password would go to lock1 in plain text/);
  for (const url of ['lock1?tls=off', 'lock1?tls=on', 'http://lock1', '127.0.0.2,[::1],localhost'])
    await connect(url, { password }).close();
});

test('no error repeats a secret that was passed in the wrong place', async ({ client, name }) => {
  const refuses = (call, place) =>
    assert.rejects(
      async () => call(),
      error => !inspect(error, { depth: 9, showHidden: true }).includes('sesame'),
      place,
    );
  for (const secret of [KEY, HANDLE, 'sesame!', 'sesame/2']) {
    const options = ['password', 'password-file', 'ca', 'tls', 'connect-timeout'].map(each => `127.0.0.1?${each}=`);
    for (const start of ['', '127.0.0.1,', 'http://127.0.0.1:', 'http://me:', '127.0.0.1?', ...options])
      await refuses(() => connect(start + secret), start);
    for (const option of ['passwordFile', 'tls', 'tlsCa', 'tlsCert', 'tlsKey', 'connectTimeoutMs'])
      await refuses(() => connect('127.0.0.1', { [option]: secret }), option);
    for (const variable of 'URL HTTP_PORT PASSWORD_FILE TLS TLS_CA TLS_CERT TLS_KEY CONNECT_TIMEOUT'.split(' ')) {
      Object.assign(process.env, { CLAVIGER_URL: '127.0.0.1', [`CLAVIGER_${variable}`]: secret });
      const refused = refuses(connect, variable);
      for (const each of ['URL', variable]) delete process.env[`CLAVIGER_${each}`];
      await refused;
    }
  }
  for (const secret of [KEY, HANDLE]) {
    await refuses(() => client.records.put(name, 'a', { guard: { name, token: secret } }), 'guard');
    await refuses(() => client.oncePer(name, secret), 'period');
    await refuses(() => client.oncePer(name, 'day', { zone: secret }), 'zone');
  }
});

test("a holder's label shows no secret, and is no command of a CI runner", async ({ client, open, name }) => {
  for (const [label, shown] of [
    [HANDLE, /Held by \(a key or a handle, which is not shown\)$/],
    ['##[error]\n::stop::', /Held by "##\\u005berror\]\\n::stop::"$/],
  ]) {
    await open(server.url, { label }).withLock(name, () =>
      assert.rejects(client.acquire(name, { timeoutMs: 0 }), shown),
    );
  }
  const code = `const client = require('claviger').connect('${server.url}');
    client.withLock('${name}', () => client.acquire('${name}', { timeoutMs: 0 })).catch(error => console.log(error.message));`;
  assert.match(await run(process.execPath, ['-e', code, 'sesame']), /Held by ".* pid \d+ node"$/);
});

test('a connection that has died in silence costs no call', async ({ open, faultProxy, name }) => {
  const calls = [
    async client => (await client.tryAcquire(`${name}/try`)).release(),
    client => client.withLock(`${name}/short`, () => {}, { timeoutMs: 100 }),
    client => client.pool(`${name}/pool`, ['a']).withItem(() => {}, { timeoutMs: 0 }),
    client => client.records.put(name, 'a', { ifAbsent: true }),
  ];
  const proxy = await faultProxy();
  const clients = calls.map(() => open(proxy.url, { reconnectTimeoutMs: 1000 }));
  for (const client of clients) await client.records.get(name);
  let dropped = 0;
  await until(async () => (dropped += Number(await proxy('dropIdle', 1))) >= clients.length);
  await Promise.all(calls.map((call, index) => call(clients[index])));
  assert.deepEqual(warningsOf(name), []);
});

test('short locks share one connection, and long ones a second', async ({ open, gateway, name }) => {
  const sockets = new Set();
  const client = open(await gateway((request, forward) => (sockets.add(request.socket), forward())));
  for (const ms of [100, 100, 100, 600, 600]) await client.withLock(name, () => sleep(ms));
  assert(sockets.size <= 2, `${sockets.size} connections`);
});

test('a changed password file is read again, by calls and watches', async ({ client, open, gateway, name }) => {
  const passwordFile = `${folder()}/secret`;
  let password = 'old';
  const url = await gateway(({ headers }, forward) => {
    const isRight = headers.authorization === `Basic ${btoa(`:${password}`)}`;
    delete headers.authorization;
    return isRight ? forward() : { status: 401 };
  });
  writeFileSync(passwordFile, password);
  const [caller, watch] = [open(url, { passwordFile }), open(url, { passwordFile }).records.watchKey(name)];
  await watch.next();
  password = 'new';
  await assert.rejects(caller.records.get(name), /refuses the password/);
  writeFileSync(passwordFile, password);
  await Promise.all([1, 2, 3].map(() => caller.records.get(name)));
  await client.records.put(name, 'a');
  assert.equal((await watch.next()).value.record.text, 'a');
});
