// Decides what an exit of the process means for a running job (O41).
import type { EventEmitter } from 'node:events';
import { awaiting } from './call-sites';
import { quote, warnAtExit } from './messages';

/** The status of `claviger run` for the same case. */
const SUCCESS_NOT_RECORDED = 120;
/** The events after which an exit may be that of a handler. The excepted signals ask no process to stop. */
const INTERRUPTIONS = /^(uncaughtException|unhandledRejection|SIG(?!(CHLD|CONT|PIPE|URG|WINCH)$)[A-Z0-9]+)$/;

export interface RunningJob {
  readonly name: string;
  /** Whether its task has returned, so that only the record is missing. */
  hasSucceeded(): boolean;
  /** Whether nothing has told its task to stop. */
  isUndisturbed(): boolean;
  /** Blocks, and returns whether the success is recorded. */
  recordSuccess(): boolean;
}

const emitter: EventEmitter = process;
const running = new Map<RunningJob, { readonly frame: () => unknown }>();
const interrupted = new WeakSet<RunningJob>();
/** Marks the listener of this package, of which a process can have several copies. */
const OWN = Symbol.for('claviger.interruption');
Reflect.set(onInterruption, OWN, true);

/** Runs a step of a job: its task, or the write of its success. */
export async function watchingExit<T>(job: RunningJob, step: () => Promise<T>): Promise<T> {
  const frame = async (): Promise<T> => await step();
  running.set(job, { frame });
  if (running.size === 1) listen('on');
  try {
    return await frame();
  } finally {
    running.delete(job);
    if (running.size === 0) listen('off');
  }
}

function listen(method: 'on' | 'off'): void {
  emitter[method]('exit', onExit);
  emitter[method]('newListener', onNewListener);
  emitter[method]('removeListener', onRemovedListener);
  emitter.eventNames().forEach(shadow);
}

function onExit(status: number | string): void {
  if (Number(status) !== 0) return;
  // An exit without a status also ends with 0, such as one with the null of a killed child process.
  const innermost = String(process.exitCode) === '0' ? awaiting([...running.values()]).at(-1) : undefined;
  for (const [job, step] of running) {
    const isChosen = step === innermost && job.isUndisturbed();
    const name = quote(job.name);
    if (interrupted.has(job) || !(isChosen || job.hasSucceeded())) {
      warnAtExit(`the process exits before the job ${name} has recorded a success, so the job may run again`);
    } else if (!job.recordSuccess()) {
      warnAtExit(`the job ${name} has succeeded, but that could not be recorded before the exit. It may run again`);
      process.exitCode = SUCCESS_NOT_RECORDED;
    }
  }
}

/**
 * Listens to an interruption for exactly as long as the application does, so a signal without a handler still ends the
 * process. Node removes this listener before it calls the others, because some end the process only if they are alone.
 */
function shadow(event: string | symbol): void {
  if (typeof event !== 'string' || !INTERRUPTIONS.test(event)) return;
  const listeners = emitter.listeners(event);
  const firstOfApplication = listeners.findIndex(each => !(OWN in each));
  const isNeeded = running.size > 0 && firstOfApplication >= 0;
  if (isNeeded && listeners.slice(0, firstOfApplication).includes(onInterruption)) return;
  emitter.off(event, onInterruption);
  if (isNeeded) emitter.prependOnceListener(event, onInterruption);
}

function onInterruption(): void {
  for (const job of running.keys()) interrupted.add(job);
  // For the jobs that begin later.
  queueMicrotask(() => emitter.eventNames().forEach(shadow));
}

function onNewListener(event: string | symbol, listener: object): void {
  // The listener is added after this event.
  if (!(OWN in listener)) queueMicrotask(() => shadow(event));
}

function onRemovedListener(event: string | symbol): void {
  if (emitter.listeners(event).every(each => OWN in each)) emitter.off(event, onInterruption);
}
