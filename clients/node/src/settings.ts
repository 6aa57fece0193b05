// Combines the options of `connect`, those of the URL, and the variables. The first source wins.
import { hostname, userInfo } from 'node:os';
import { basename } from 'node:path';
import { type SecureContextOptions, createSecureContext } from 'node:tls';
import type { ConnectOptions } from './api';
import * as check from './check';
import { type Server, type Url, parseUrl } from './url';
import * as values from './values';

/** The option of the URL and the variable of each setting. */
const SOURCES = {
  password: ['', 'CLAVIGER_PASSWORD'],
  passwordFile: ['password-file', 'CLAVIGER_PASSWORD_FILE'],
  tls: ['tls', 'CLAVIGER_TLS'],
  tlsCa: ['ca', 'CLAVIGER_TLS_CA'],
  tlsCert: ['cert', 'CLAVIGER_TLS_CERT'],
  tlsKey: ['key', 'CLAVIGER_TLS_KEY'],
  label: ['label', 'CLAVIGER_LABEL'],
  connectTimeoutMs: ['connect-timeout', 'CLAVIGER_CONNECT_TIMEOUT'],
} as const;

const LOOPBACK = /^((.*\.)?localhost|127(\.\d+){3}|::1|0\.0\.0\.0)$/i;

export interface Settings {
  readonly servers: readonly Server[];
  readonly label: string;
  readonly connectTimeoutMs: number | undefined;
  readonly reconnectTimeoutMs: number | undefined;
  readonly sources: CredentialSources;
}

/** Where the credentials come from. Like them, it is plain data, which the worker thread can receive. */
export interface CredentialSources {
  readonly scheme: string;
  readonly tls: SettingValue[];
  readonly password: SettingValue[];
}

export interface Credentials {
  /** The password, encoded for Basic authentication. */
  readonly basic: string | undefined;
  readonly tls: SecureContextOptions | undefined;
}

/** The value of a setting, and the name under which the user gave it. Only URLs and variables give a `text`. */
type SettingValue = { name: string; value: unknown; text?: string } | undefined;

export function readSettings(given: unknown, options: ConnectOptions): Settings {
  check.options(options, [...Object.keys(SOURCES), 'reconnectTimeoutMs']);
  const url = parseUrl(urlText(given), variable('CLAVIGER_HTTP_PORT'));
  const [label] = firstSource(options, url, 'label');
  const [timeout] = firstSource(options, url, 'connectTimeoutMs');
  const { reconnectTimeoutMs } = options;
  const tls = firstSource(options, url, 'tls', 'tlsCa', 'tlsCert', 'tlsKey');
  const password = firstSource(options, url, 'password', 'passwordFile');
  const other = url.servers.find(server => !LOOPBACK.test(server.host));
  if (other && password.length > 0 && tls.length === 0 && url.scheme === 'claviger') {
    throw new RangeError(
      `the password would go to ${other.host} in plain text. Add ca=FILE or tls=on to the URL.` +
        ' If the server has no TLS, add tls=off',
    );
  }
  return {
    servers: url.servers,
    label: label ? check.text(label.name, label.value, check.MAX_LABEL_LENGTH) : defaultLabel(),
    connectTimeoutMs: timeout
      ? check.millis(timeout.name, timeout.text ? values.duration(timeout.name, timeout.text) : timeout.value, 1)
      : undefined,
    reconnectTimeoutMs:
      reconnectTimeoutMs === undefined ? undefined : check.millis('reconnectTimeoutMs', reconnectTimeoutMs, 1),
    sources: { scheme: url.scheme, tls, password },
  };
}

/** Reads the files anew each time. */
export function readCredentials(sources: CredentialSources): Credentials {
  const [tls, password] = [tlsOf(sources.scheme, sources.tls), passwordOf(sources.password)];
  return { basic: password && Buffer.from(`:${password}`).toString('base64'), tls };
}

function variable(name: string): string | undefined {
  const value = process.env[name] ?? '';
  return (name === 'CLAVIGER_PASSWORD' ? value : values.clean(value)) || undefined;
}

function urlText(url: unknown = variable('CLAVIGER_URL')): string {
  // There is no default: client.yaml may send the command line to another server, with other locks.
  if (url === undefined || url === '')
    throw new values.MissingSettingError(
      'no server is named. Pass a URL such as http://HOST:3145, or set CLAVIGER_URL',
    );
  return [url]
    .flat()
    .map(each => check.text('url', each instanceof URL ? each.href : each, Infinity))
    .join(',');
}

/** Returns settings that belong together, all from the first source that has one of them. */
function firstSource(options: ConnectOptions, url: Url, ...keys: (keyof typeof SOURCES)[]): SettingValue[] {
  const ofText = (name: string, text?: string): SettingValue => (text ? { name, value: text, text } : undefined);
  const sources: SettingValue[][] = [
    keys.map(name => (options[name] === undefined ? undefined : { name, value: options[name] })),
    keys.map(key => ofText(`the URL's option ${SOURCES[key][0]}`, url.options.get(SOURCES[key][0]))),
    keys.map(key => ofText(SOURCES[key][1], variable(SOURCES[key][1]))),
  ];
  return sources.find(source => source.some(Boolean)) ?? [];
}

function passwordOf([password, file]: SettingValue[]): string | undefined {
  if (password && file) throw new RangeError(`${file.name} cannot be combined with ${password.name}`);
  return file
    ? values.passwordOfFile(file.name, file.value)
    : password && values.password(password.name, password.value);
}

function tlsOf(scheme: string, given: SettingValue[]): SecureContextOptions | undefined {
  const [tls, ...files] = given;
  const names = given.flatMap(each => each?.name ?? []).join(' and ');
  const isImplied = scheme === 'https' || files.some(Boolean);
  const isEnabled = tls?.text ? values.boolean(tls.name, tls.text) : check.flag('tls', tls?.value ?? isImplied);
  if (!isEnabled && isImplied)
    throw new RangeError(`TLS is turned off, but https:// or a file asks for it. Check ${names}`);
  if (!isEnabled) return undefined;
  if (scheme === 'http')
    throw new RangeError(`the URL begins with http://, but TLS is set by ${names}. Write https://, or pass tls: false`);
  const [ca, cert, key] = files.map(each => {
    const content = each && values.file(each.name, each.value);
    if (each && !content?.includes('-----BEGIN ')) throw new RangeError(`${each.name} names a file that is not PEM`);
    return content?.toString();
  });
  if (!cert !== !key) throw new RangeError('a client certificate needs both tlsCert and tlsKey');
  try {
    // As on the command line, the file of CAs may hold the server's own certificate.
    const options = { ca, cert, key, minVersion: 'TLSv1.2', allowPartialTrustChain: ca !== undefined } as const;
    createSecureContext(options);
    return options;
  } catch {
    throw new RangeError(
      `cannot use ${names}. The certificate and the key must belong together, and the key must not be encrypted`,
    );
  }
}

/** Returns a label in the form of the Java client's, such as `ada@db1 pid 4711 backup.js`. */
function defaultLabel(): string {
  let user = '';
  try {
    user = `${userInfo().username.replace(/\s+/g, '_')}@`;
  } catch {
    // A container may run under a user without a name.
  }
  // After node -e, the place of the script has the first argument, which may be a secret.
  const hasScript = !process.execArgv.some(each => /^(-e|-p|-pe|--eval|--print)(=|$)/.test(each));
  const program = (hasScript ? process.argv[1] : undefined) ?? 'node';
  const label = `${user}${hostname()} pid ${process.pid} ${basename(program)}`;
  return label.slice(0, check.MAX_LABEL_LENGTH).toWellFormed();
}
