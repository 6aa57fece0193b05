// The steps of clients/scenarios.txt that are about jobs.
import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { program } from './programs.mjs';
import { until } from './servers.mjs';

const HOUR_MS = 3_600_000;
const ENDS = {
  TaskError: 'failed',
  LockLostError: 'lost',
  AttemptsExhaustedError: 'exhausted',
  JobPausedError: 'paused',
  LockBusyError: 'busy',
  UnavailableError: 'unavailable',
  RangeError: 'refused',
  deadlock: 'deadlock',
};
/** What a task does before its exit, by the cause of that. A handler within the task has the task's async context. */
const BEFORE_EXIT = {
  own: '',
  signal: "process.on('SIGTERM', () => process.exit(0)).kill(process.pid, 'SIGTERM'); await new Promise(() => {});",
  close: 'void client.close();',
  loss: "console.log('began'); await once(signal, 'abort');",
};

export function jobStepsFor(server, name, proxy, direct, open) {
  const hosts = {};
  const hoursToNoon = 12 - new Date().getUTCHours();
  const zoneAt = hours => `Etc/GMT${hours > 0 ? '-' : '+'}${Math.abs(hours)}`;
  const zone = zoneAt(hoursToNoon);
  let key;
  async function checked() {
    // The status is not 0 if another test has left a job overdue.
    const { jobs } = JSON.parse(await server.command('once check', '--json').catch(({ stdout }) => stdout));
    return jobs.find(job => job.name === name);
  }
  return {
    start(id, ...words) {
      const given = Object.fromEntries(words.map(word => [...word.split('='), true]));
      const { role = server.password, attempts, key: own = 'k', daily, returning, nested, ...times } = given;
      const options = Object.fromEntries(Object.entries(times).map(([time, value]) => [`${time}Ms`, 1000 * value]));
      if (attempts) options.attempts = Number(attempts);
      const client = open((id < 'X' ? proxy : server).url, { password: role, connectTimeoutMs: undefined });
      const host = (hosts[id] = { client });
      const work = number => new Promise((succeed, fail) => Object.assign(host, { number, succeed, fail }));
      function task({ number }) {
        if (nested) return client.acquire(name, nested === true ? {} : { timeoutMs: 1000 * nested });
        return returning ? [work(number)] : work(number);
      }
      async function call() {
        const job = daily ? client.oncePer(name, 'day', { ...options, zone }) : client.once(name, own, options);
        key ??= job.key;
        return job.run(task);
      }
      void call().then(
        ({ ran }) => (host.end = ran ? 'ran' : 'skipped'),
        error => (host.end = ENDS[error.name] ?? ENDS[error.code] ?? error),
      );
    },
    async earlier(state, kind, days = 0) {
      const today = new Date(Date.now() + hoursToNoon * HOUR_MS).setUTCHours(3, 0, 0, 0);
      const night = today + 24 * days * HOUR_MS;
      const isAbroad = kind === 'abroad';
      const start = night - (hoursToNoon + (isAbroad ? 5 : 0)) * HOUR_MS;
      const next = start + 24 * HOUR_MS;
      key = isAbroad ? new Date(night).toISOString().slice(0, 10) : `${new Date(start).toISOString().slice(0, 16)}Z`;
      const schedule = { own: '', nightly: '0+3+*+*+*', abroad: 'day' }[kind];
      const run =
        `format=1&state=${state}&attempts=1&host=other&token=1&started_ms=${start}&schedule=${schedule}` +
        `&zone=${isAbroad ? encodeURIComponent(zoneAt(hoursToNoon + 2)) : ''}` +
        `&scheduled_ms=${start}&next_ms=${next}&due_ms=${next + 300_000}`;
      const put = (record, value) => direct.records.put(`.claviger/once/${name}/${record}`, value, { ttlMs: HOUR_MS });
      await put(key, run);
      await put(' ', String(new URLSearchParams({ format: 1, run_key: key, run })));
    },
    async exit(status, cause = 'own') {
      key = 'k';
      const task = `async ({ signal }) => { ${BEFORE_EXIT[cause]} process.exit(${status}); }`;
      const child = program(name, `await client.once(name, 'k').run(${task});`);
      if (cause === 'loss') await until(() => child.output).then(() => server.revoke(name));
      assert.equal((await child.ended)[0], Number(status), child.output);
      if ((await server.state(name)).holders.length > 0) await server.command('unlock', name, '--all', '--now');
    },
    running: async (id, number) => assert.equal(await until(() => hosts[id].number ?? hosts[id].end), Number(number)),
    succeed: id => hosts[id].succeed(),
    fail: id => hosts[id].fail({ name: 'TaskError' }),
    ends: async (id, how) => assert.equal(await until(() => hosts[id].end), how),
    suspend(host) {
      const only = host ? ['--new', '--host', host === 'here' ? hostname() : host] : [];
      return server.command('once pause', name, '--for', '1h', ...only);
    },
    unsuspend: () => server.command('once resume', name),
    async abort(id) {
      const stopped = server.command('once stop', name);
      await until(async () => (await server.state(name)).holders.some(holder => holder.revoked));
      hosts[id].fail({ name: 'TaskError' });
      await stopped;
    },
    close: id => hosts[id].client.close(),
    runs: count => assert.equal(Object.values(hosts).filter(host => host.number).length, Number(count)),
    record: (state, attempts) =>
      until(async () => {
        const found = await direct.records.get(`.claviger/once/${name}/${key}`);
        return found ? found.text.includes(`&state=${state}&attempts=${attempts}&`) : state === 'none';
      }),
    check: async state => assert.equal((await checked())?.state, state),
    gaps: async count => assert.equal((await checked()).missed.length, Number(count)),
    stop: () => server.kill(),
    resume: () => server.start(),
    async endHosts() {
      for (const host of Object.values(hosts)) host.fail?.({ name: 'TaskError' });
      await Promise.all(Object.values(hosts).map(host => host.client.close()));
    },
  };
}
