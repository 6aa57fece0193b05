// The pauses of a job, which `claviger once pause` writes, as `io.claviger.once.JobPause` reads them (O53).
import { hostname } from 'node:os';
import { MAX_KEY_LENGTH } from './check';
import { JobPausedError } from './errors';
import { quote } from './messages';
import { FORMAT, MAX_TEXT_LENGTH, cut, pauseKey, timeOf } from './runs';
import type { RecordStore } from './store';

const MAX_PER_JOB = 100;

/** Reads what a start on this host must throw in place of an attempt. */
export async function findPause(store: RecordStore, name: string): Promise<JobPausedError | undefined> {
  const key = pauseKey(name);
  const fields = new URLSearchParams(key.length > MAX_KEY_LENGTH ? '' : (await store.get(key))?.text);
  for (let at = 0; at < MAX_PER_JOB && fields.get('format') === FORMAT && fields.has(`${at}.until_ms`); at++) {
    const [host, until] = [fields.get(`${at}.host`), timeOf(fields.get(`${at}.until_ms`) ?? '')];
    if (Date.now() < until && (host === '' || host === hostname())) {
      const end = new Date(until).toISOString().replace(/(:00)?\.\d+Z$/, 'Z');
      const note = cut(fields.get(`${at}.note`) ?? '', MAX_TEXT_LENGTH).replace(/\p{Cc}/gu, '?');
      return new JobPausedError(`${quote(name)} is paused ${host && `on ${host} `}until ${end} by ${note}`);
    }
  }
  return undefined;
}
