// The relations that src/times.ts states.
import assert from 'node:assert/strict';
import * as times from '../dist/times.js';
import { test } from './servers.mjs';

const SERVER = { response: 3000, ready: 10_000, write: 60_000, idle: 60_000, failover: 4000 };
const JEST_HOOK = 5000;
const DOCKER_KILL = 10_000;

test('the times of the client fit those of the server, and each other', () => {
  assert(
    times.RESPONSE_MS > SERVER.response && times.RESPONSE_MS >= SERVER.failover && times.GRACE_MS >= SERVER.response,
  );
  assert(times.CONNECT_MS > times.RESPONSE_MS && times.RELEASE_MS > times.RESPONSE_MS);
  assert(times.RECONNECT_MS + times.GRACE_MS + times.RESPONSE_MS < SERVER.write);
  assert(times.WAITER_POLL_MS + times.RESPONSE_MS + times.MAX_BACKOFF_MS < SERVER.ready);
  assert(times.renewalIntervalMs(Infinity) < times.IDLE_MS && times.IDLE_MS < SERVER.idle);
  assert(times.SURPLUS_IDLE_MS + times.STEP_MS < times.RESPONSE_MS);
  assert(times.CLOSE_LEASES_MS + times.STEP_MS < JEST_HOOK && times.RELEASE_MS + times.STOP_WORK_MS < DOCKER_KILL);
  for (const ttl of [1000, 3000, times.DEFAULT_TTL_MS, 3_600_000]) {
    const [interval, valid] = [times.renewalIntervalMs(ttl), Math.min(0.98 * ttl, ttl - times.MARGIN_MS)];
    assert(times.takeoverMs(ttl) + times.MARGIN_MS + 2 * times.renewalTimeoutMs(ttl) < valid, String(ttl));
    assert(interval + ttl / 2 < valid && interval + 3 * times.renewalTimeoutMs(ttl) < valid, String(ttl));
  }
});
