/// <reference lib="esnext.disposable" preserve="true" />
import type { Client, ConnectOptions } from './api';
import { createClient } from './client';
import { readSettings } from './settings';

export type * from './api';
export * from './errors';

/**
 * Returns a client at once. The first call opens a connection.
 *
 * @param url `http://HOST:3145` or `https://…`, several of them, or a URL of the command line. Default: `CLAVIGER_URL`.
 */
export function connect(url?: string | URL | readonly string[], options: ConnectOptions = {}): Client {
  return createClient(readSettings(url, options));
}
