import type { Grant } from './grant';
import type { LockSpec } from './lock-spec';

const MAX_FRAMES = 500;

/** A grant that the application works under. */
export interface HeldLock {
  readonly grant: Grant;
  /** A `lease` is released by the application. The others end with a function. */
  readonly kind: 'work' | 'job' | 'lease';
  /** The function that awaits the work. */
  readonly frame?: () => unknown;
}

let framesNamed = 0;

/** Tracks the locks of one client under which work runs. */
export class HeldLockRegistry {
  readonly #byName = new Map<string, Set<HeldLock>>();
  readonly #oldestFirst = new Set<HeldLock>();
  #jobs = 0;

  constructor(private readonly ended: () => void) {}

  get isEmpty(): boolean {
    return this.#byName.size === 0;
  }

  get hasJob(): boolean {
    return this.#jobs > 0;
  }

  get hasOnlyLeases(): boolean {
    return !this.isEmpty && this.all().every(({ kind }) => kind === 'lease');
  }

  all(): HeldLock[] {
    return [...this.#oldestFirst];
  }

  /** Returns the locks that no running job can have taken. */
  olderThanJobs(): HeldLock[] {
    const all = this.all();
    const firstJob = all.findIndex(({ kind }) => kind === 'job');
    return firstJob < 0 ? all : all.slice(0, firstJob);
  }

  add(heldLock: HeldLock): void {
    const { name } = heldLock.grant;
    this.#byName.set(name, (this.#byName.get(name) ?? new Set<HeldLock>()).add(heldLock));
    this.#oldestFirst.add(heldLock);
    if (heldLock.kind === 'job') this.#jobs++;
  }

  remove(heldLock: HeldLock): void {
    const { name } = heldLock.grant;
    const heldLocks = this.#byName.get(name);
    if (!heldLocks?.delete(heldLock)) return;
    if (heldLocks.size === 0) this.#byName.delete(name);
    this.#oldestFirst.delete(heldLock);
    if (heldLock.kind === 'job') this.#jobs--;
    this.ended();
  }

  async run<T>(grant: Grant, kind: 'work' | 'job', work: () => T | PromiseLike<T>): Promise<T> {
    const frame = async (): Promise<T> => await work();
    const heldLock = { grant, kind, frame };
    this.add(heldLock);
    try {
      return await frame();
    } finally {
      this.remove(heldLock);
    }
  }

  /** Returns the work that a request cannot share its lock with. */
  excluding(spec: LockSpec): HeldLock[] | undefined {
    const heldLocks = this.#byName.get(spec.name);
    if (!heldLocks) return undefined;
    const [first] = heldLocks;
    return isExclusive(spec) || (first && isExclusive(first.grant.spec)) ? [...heldLocks] : undefined;
  }
}

function isExclusive({ mode, capacity, permits }: LockSpec): boolean {
  return mode !== 'read' && permits === capacity;
}

/**
 * Returns whether some of this work awaits the calling async function. The caller must have awaited something before.
 *
 * V8 derives an async stack trace from the chain of promises, at no cost until it is read. Before Node 24, an
 * AsyncLocalStorage would slow down every promise of the process, and it would also count calls that the work does not await.
 */
export function isAwaitedBy(heldLocks: readonly HeldLock[]): boolean {
  const names = new Set<string | null>();
  for (const { frame } of heldLocks) {
    if (frame && !frame.name.includes('#')) Object.defineProperty(frame, 'name', { value: `work#${++framesNamed}` });
    if (frame) names.add(frame.name);
  }
  if (names.size === 0) return false;
  const settings = {
    stackTraceLimit: MAX_FRAMES,
    prepareStackTrace: (_: Error, sites: NodeJS.CallSite[]) => sites.some(site => names.has(site.getFunctionName())),
  };
  const before = Object.keys(settings).map(key => [key, Reflect.get(Error, key)] as [string, unknown]);
  try {
    for (const [key, value] of Object.entries(settings)) Reflect.set(Error, key, value);
    return (new Error().stack as unknown) === true;
  } finally {
    for (const [key, value] of before) Reflect.set(Error, key, value);
  }
}
