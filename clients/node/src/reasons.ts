// Turns an error into the reason of a failed run (O36), as `io.claviger.internal.failure.FailureReason` does. Secrets are masked
// before the text is cut, because a part of a secret is no longer recognized.
import { types } from 'node:util';
import { MAX_TEXT_LENGTH } from './runs';

const MAX_INPUT = 4096;
/** Causes can form a cycle. */
const MAX_CAUSES = 20;
const OMISSION = ' ... ';

const ESCAPE = '\x1b';
const COLOR = new RegExp(`${ESCAPE}(?:\\[[0-9;?]*|\\()[A-Za-z]`, 'g');
const PEM =
  /-----BEGIN[ +%0-9A-Z]{1,64}-----[^']*?(?:-----END[ +%0-9A-Z]{1,64}-----(?:\r\n|[\n-\r\x85\u2028\u2029])?|(?=')|$)/;
const PEM_OR_HANDLE_IN_BASE64 = /(?:LS0tLS1CRUdJT|Y2xhdmlnZXItaGFuZGxl)[\w+/=\r\n]*/;
const HANDLE = /claviger-handle\.[\w-]{20}[\w.-]*|claviger1\.[0-9A-Fa-f]{8}-[\w.-]{20,}/;
/** Only a space of ASCII ends a secret, so `\t-\r ` stands in place of `\s`. */
const MASKS: [RegExp, string][] = [
  [COLOR, ''],
  [new RegExp(`${PEM.source}|${PEM_OR_HANDLE_IN_BASE64.source}|${HANDLE.source}`, 'g'), '***'],
  [/([?&;]\w*password=)[^\t-\r ']+/gi, '$1***'],
  [/(:\/\/[^\t-\r :/?]*):[^\t-\r ]*@/g, '$1:***@'],
  [
    /([?&;][\w.-]{0,40}(?:key|token|secret|signature|sig|credential|pwd|passwd|password|pass|auth)=)[^\t-\r &'"]+/gi,
    '$1***',
  ],
  // Git and many APIs take a token in place of the user.
  [/(https?:\/\/)[^\t-\r :/?@]+@/gi, '$1***@'],
];

/** Returns the type of any thrown value. With `withMessage`, its message and its root cause follow. Never throws. */
export function reasonOf(failure: unknown, withMessage: boolean): string {
  try {
    return reasonOfText(withMessage ? withRootCause(failure) : typeOf(failure));
  } catch {
    // A getter is broken.
    return withMessage ? reasonOf(failure, false) : typeof failure;
  }
}

/** A long text loses its middle, since the cause often stands at the end. */
export function reasonOfText(text: string): string {
  const line = oneLine(MASKS.reduce((masked, [secret, mask]) => masked.replace(secret, mask), beginning(text)));
  const half = Math.floor((MAX_TEXT_LENGTH - OMISSION.length) / 2);
  // oneLine removes the half of a surrogate pair.
  return line.length <= MAX_TEXT_LENGTH ? line : oneLine(line.slice(0, half) + OMISSION + line.slice(-half));
}

function withRootCause(failure: unknown): string {
  let root = failure;
  for (let depth = 1; depth < MAX_CAUSES && isObject(root); depth++) root = causeOf(root) ?? root;
  const [outer, inner] = [describe(failure), describe(root)];
  return outer.includes(inner) ? outer : `${outer}; caused by ${inner}`;
}

/** In VError, `cause` is a method, and the message already includes the causes. */
function causeOf(failure: Record<string, unknown>): unknown {
  if (typeof failure.cause === 'function') return undefined;
  return failure.cause ?? (failure instanceof AggregateError ? failure.errors[0] : undefined);
}

function describe(failure: unknown): string {
  const message = isObject(failure) ? failure.message : failure;
  const text = typeof message === 'string' || typeof message === 'number' ? String(message) : '';
  return text.trim() ? `${typeOf(failure)}: ${reasonOfText(text)}` : typeOf(failure);
}

/** Many subclasses inherit the name `Error`. The `name` of another object may be private data. */
function typeOf(failure: unknown): string {
  if (!isObject(failure)) return failure === null ? 'null' : typeof failure;
  const isError = types.isNativeError(failure) || failure instanceof Error;
  const name = isError && failure.name !== 'Error' ? failure.name : failure.constructor.name;
  // Errors of the system have no class of their own.
  if (isError && typeof failure.code === 'string' && /^E[A-Z_]+$/.test(failure.code))
    return `${name} [${failure.code}]`;
  return name || (isError ? 'Error' : 'object');
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}

/** Ends at a whole word, because the password in a URL is only recognized by the `@` after it. */
function beginning(text: string): string {
  return text.length <= MAX_INPUT ? text : text.slice(0, MAX_INPUT).replace(/(?<![^\t-\r ])[^\t-\r ]+$/, '');
}

function oneLine(text: string): string {
  return text.replace(/[\p{Cc}\p{Cs}\p{Z}]+/gu, ' ').trim();
}
