import type { Grant } from './grant';
import type { Terms } from './terms';

const MAX_FRAMES = 500;

/** A grant that the application works under. */
export interface Holding {
  readonly grant: Grant;
  /** A `lease` is released by the application. The others end with a function. */
  readonly kind: 'work' | 'job' | 'lease';
  /** The function that awaits the work. */
  readonly frame?: () => unknown;
}

let framesNamed = 0;

/** The work that runs under the locks of one client. */
export class Running {
  readonly #byName = new Map<string, Set<Holding>>();
  #jobs = 0;

  constructor(private readonly ended: () => void) {}

  get isEmpty(): boolean {
    return this.#byName.size === 0;
  }

  get hasJob(): boolean {
    return this.#jobs > 0;
  }

  all(): Holding[] {
    return [...this.#byName.values()].flatMap(holdings => [...holdings]);
  }

  add(holding: Holding): void {
    const { name } = holding.grant;
    this.#byName.set(name, (this.#byName.get(name) ?? new Set<Holding>()).add(holding));
    if (holding.kind === 'job') this.#jobs++;
  }

  remove(holding: Holding): void {
    const { name } = holding.grant;
    const holdings = this.#byName.get(name);
    if (!holdings?.delete(holding)) return;
    if (holdings.size === 0) this.#byName.delete(name);
    if (holding.kind === 'job') this.#jobs--;
    this.ended();
  }

  async run<T>(grant: Grant, kind: 'work' | 'job', work: () => T | PromiseLike<T>): Promise<T> {
    const frame = async (): Promise<T> => await work();
    const holding = { grant, kind, frame };
    this.add(holding);
    try {
      return await frame();
    } finally {
      this.remove(holding);
    }
  }

  /** Returns the work that a request cannot share its lock with. */
  excluding(terms: Terms): Holding[] | undefined {
    const holdings = this.#byName.get(terms.name);
    if (!holdings) return undefined;
    const [first] = holdings;
    return isExclusive(terms) || (first && isExclusive(first.grant.terms)) ? [...holdings] : undefined;
  }
}

function isExclusive({ mode, capacity, permits }: Terms): boolean {
  return mode !== 'read' && permits === capacity;
}

/**
 * Returns whether some of this work awaits the calling async function. The caller must have awaited something before.
 *
 * V8 derives an async stack trace from the chain of promises, at no cost until it is asked. Before Node 24, an
 * AsyncLocalStorage would slow down every promise of the process, and it would also count calls that the work does not await.
 */
export function isAwaitedBy(holdings: readonly Holding[]): boolean {
  const names = new Set<string | null>();
  for (const { frame } of holdings) {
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
