// Warns of a task whose end probably has another effect than its author expects. The effect stays.
import { WriteStream } from 'node:fs';
import { types } from 'node:util';
import { quote, warnAtExit, warnOnce } from './messages';

const unfinished = new Set<{ job: string }>();

/** Warns if the process exits with 0 during a step of a job. That cannot be a success: handlers of SIGTERM do it too. */
export async function watchingExit<T>(job: string, step: () => T | PromiseLike<T>): Promise<T> {
  const entry = { job };
  if (unfinished.size === 0) process.on('exit', warnOfExit);
  unfinished.add(entry);
  try {
    return await step();
  } finally {
    unfinished.delete(entry);
    if (unfinished.size === 0) process.off('exit', warnOfExit);
  }
}

function warnOfExit(status: number | string): void {
  if (Number(status) !== 0) return;
  for (const { job } of unfinished) {
    warnAtExit(
      `the process exits with status 0 before the job ${quote(job)} has recorded a success, so the job may run again.` +
        ' If the work is done, return from the task, and call process.exit() only after run() has resolved',
    );
  }
}

/** Warns of a returned value that stands for work that has failed, or has not ended. */
export function checkReturned(job: string, value: unknown): void {
  const mistake = typeof value === 'object' && value !== null && mistakeOf(value);
  if (mistake) warnOnce(`the job ${quote(job)} counts as a success, although its task has returned ${mistake}`);
}

function mistakeOf(value: object): string | undefined {
  if ('spawnargs' in value && 'exitCode' in value && value.exitCode !== 0)
    return 'a child process that has not succeeded. Await its end, as with promisify(execFile)';
  if ('pid' in value && 'output' in value && 'signal' in value && 'status' in value && value.status !== 0)
    return 'the result of a failed spawnSync. Throw an error if its status is not 0, as execFileSync does';
  if ('terminate' in value && 'threadId' in value && value.threadId !== -1)
    return "a worker thread that still runs. Await once(worker, 'exit')";
  // Other streams never finish, such as a logger that returns itself.
  if (value instanceof WriteStream && !value.writableFinished)
    return 'a file stream that has not finished. Await pipeline() of node:stream/promises';
  if (Array.isArray(value) && value.some(types.isPromise)) return 'an array of promises. Await Promise.all() of it';
  return undefined;
}
