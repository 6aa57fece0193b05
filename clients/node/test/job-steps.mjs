// The steps of clients/scenarios.txt that are about jobs.
import assert from 'node:assert/strict';
import { until } from './servers.mjs';

const ENDS = {
  TaskError: 'failed',
  LockLostError: 'lost',
  AttemptsExhaustedError: 'exhausted',
  LockBusyError: 'busy',
  UnavailableError: 'unavailable',
};

export function jobStepsFor(server, name, proxy, direct, open) {
  const hosts = {};
  const hoursToNoon = 12 - new Date().getUTCHours();
  const zone = `Etc/GMT${hoursToNoon > 0 ? '-' : '+'}${Math.abs(hoursToNoon)}`;
  let key;
  return {
    start(id, ...words) {
      const given = words.filter(word => word !== 'daily').map(word => word.split('='));
      const { role = server.password, attempts, ...times } = Object.fromEntries(given);
      const options = Object.fromEntries(Object.entries(times).map(([time, value]) => [`${time}Ms`, 1000 * value]));
      if (attempts) options.attempts = Number(attempts);
      const client = open((id < 'X' ? proxy : server).url, { password: role, connectTimeoutMs: undefined });
      const job = words.includes('daily')
        ? client.oncePer(name, 'day', { ...options, zone })
        : client.once(name, 'k', options);
      key ??= job.key;
      const host = (hosts[id] = { client });
      void job
        .run(({ number }) => new Promise((succeed, fail) => Object.assign(host, { number, succeed, fail })))
        .then(
          ({ ran }) => (host.end = ran ? 'ran' : 'skipped'),
          error => (host.end = ENDS[error.name] ?? error),
        );
    },
    running: async (id, number) => assert.equal(await until(() => hosts[id].number ?? hosts[id].end), Number(number)),
    succeed: id => hosts[id].succeed(),
    fail: id => hosts[id].fail({ name: 'TaskError' }),
    ends: async (id, how) => assert.equal(await until(() => hosts[id].end), how),
    close: id => hosts[id].client.close(),
    runs: count => assert.equal(Object.values(hosts).filter(host => host.number).length, Number(count)),
    record: (state, attempts) =>
      until(async () => {
        const found = await direct.records.get(`.claviger/once/${name}/${key}`);
        return found ? found.text.includes(`&state=${state}&attempts=${attempts}&`) : state === 'none';
      }),
    async check(state) {
      // The status is not 0 if another test has left a job overdue.
      const { jobs } = JSON.parse(await server.command('once check', '--json').catch(({ stdout }) => stdout));
      assert.equal(jobs.find(job => job.name === name)?.state, state);
    },
    stop: () => server.kill(),
    resume: () => server.start(),
    async endHosts() {
      for (const host of Object.values(hosts)) host.fail?.({ name: 'TaskError' });
      await Promise.all(Object.values(hosts).map(host => host.client.close()));
    },
  };
}
