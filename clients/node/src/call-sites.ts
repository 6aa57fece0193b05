import { randomUUID } from 'node:crypto';

const MAX_FRAMES = 500;

/** Returns the frames of the caller's stack, and then those of the async functions that await it. */
export function callSites(limit: number): NodeJS.CallSite[] {
  const settings = { stackTraceLimit: limit, prepareStackTrace: (_: Error, sites: NodeJS.CallSite[]) => sites };
  const before = Object.keys(settings).map(key => [key, Reflect.get(Error, key)] as [string, unknown]);
  try {
    for (const [key, value] of Object.entries(settings)) Reflect.set(Error, key, value);
    const stack: unknown = new Error().stack;
    // With --frozen-intrinsics, the settings stay as they are.
    return Array.isArray(stack) ? (stack as NodeJS.CallSite[]) : [];
  } finally {
    for (const [key, value] of before) Reflect.set(Error, key, value);
  }
}

/**
 * Returns the work whose `frame` has called the caller, or awaits it.
 *
 * V8 derives an async stack trace from the chain of promises, at no cost until it is read. An AsyncLocalStorage
 * would also count calls that the work does not await, such as the callbacks of a shared socket that the work has opened.
 */
export function awaiting<T extends { readonly frame?: () => unknown }>(works: readonly T[]): T[] {
  for (const { frame } of works)
    if (frame && !frame.name.includes('#')) Object.defineProperty(frame, 'name', { value: `work#${randomUUID()}` });
  const names = new Set(callSites(MAX_FRAMES).map(site => site.getFunctionName()));
  return works.filter(({ frame }) => frame && names.has(frame.name));
}
