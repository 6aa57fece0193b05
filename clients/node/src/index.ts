/// <reference lib="esnext.disposable" preserve="true" />
import type { Client, ConnectOptions } from './api';
import { createClient } from './client';
import { ClientContext } from './context';
import { warnOnce } from './messages';
import { readSettings } from './settings';
import { MissingSettingError } from './values';

export type * from './api';
export * from './errors';

/**
 * Returns a client at once. The first call opens a connection. If the URL or a mounted file is missing, as during a build,
 * this function only warns, and each call reads the settings again.
 *
 * @param url `http://HOST:3145` or `https://…`, several of them, or a URL of the command line. Default: `CLAVIGER_URL`.
 */
export function connect(url?: string | URL | readonly string[], options: ConnectOptions = {}): Client {
  const context = new ClientContext(() => readSettings(url, options));
  try {
    void context.transport;
  } catch (failure) {
    // Next.js loads each module while it builds, with whatever stands in for the settings there.
    if (process.env.NEXT_PHASE === 'phase-production-build') return createClient(context);
    if (!(failure instanceof MissingSettingError)) throw failure;
    warnOnce(`${failure.message}. Until then, each call of the client fails`);
  }
  return createClient(context);
}
