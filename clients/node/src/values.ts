// Reads the values of variables, URL options and password files, in the forms that the command line accepts.
// No error quotes a value, because it may be a password or a key in the wrong variable.
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { isAbsolute } from 'node:path';
import * as check from './check';
import { DAY_MS, HOUR_MS } from './clock';

const MAX_PASSWORD_BYTES = 4096;
const QUOTES: Record<string, string> = { '"': '"', "'": "'", '“': '”', '‘': '’', '„': '“', '«': '»' };
const UNITS: Record<string, number> = { ms: 1, s: 1000, min: 60_000, m: 60_000, h: HOUR_MS, d: DAY_MS };

/** A setting that is not there yet, as during a build. */
export class MissingSettingError extends RangeError {}

function trim(text: string): string {
  return text.replace(/^[\p{Z}\p{Cc}\p{Cf}]+|[\p{Z}\p{Cc}\p{Cf}]+$/gu, '');
}

/** Removes line ends, byte order marks and spaces around a value, and one pair of quotation marks. */
export function clean(text: string): string {
  const value = trim(text);
  const closing = QUOTES[value.charAt(0)];
  return closing && value.indexOf(closing, 1) === value.length - 1 ? trim(value.slice(1, -1)) : value;
}

export function boolean(what: string, text: string): boolean {
  if (/^(true|yes|on|1|t|y)$/i.test(text)) return true;
  if (/^(false|no|off|0|f|n)$/i.test(text)) return false;
  throw new RangeError(`${what} must be true or false`);
}

/** Reads milliseconds from a text such as 5, 500ms, 1m 30s or PT30S. */
export function duration(what: string, text: string): number {
  let sum = 0;
  const amounts = text.toLowerCase().replace(/^pt/, '');
  const rest = amounts.replace(/(\d+(?:\.\d+)?) *(ms|min|s|m|h|d|$) */g, (_, amount: string, unit: string) => {
    sum += Number(amount) * (UNITS[unit] ?? 1000);
    return '';
  });
  if (rest) throw new RangeError(`${what} must be a duration such as 5s`);
  return sum;
}

export function file(what: string, name: unknown): Buffer {
  const path = check.text(what, name, Infinity).replace(/^(~|\$HOME|\$\{HOME\})(?=\/)/, homedir);
  try {
    return readFileSync(path);
  } catch (failure) {
    const { code } = failure as NodeJS.ErrnoException;
    // A secret is mounted at an absolute path when the program runs.
    throw new (code === 'ENOENT' && isAbsolute(path) ? MissingSettingError : RangeError)(
      `${what} names a file that cannot be read (${code}). It takes the name of a file, not its content.` +
        ` Relative names start from ${process.cwd()}`,
    );
  }
}

/** Returns the lines that show something. If there are none, a line of spaces is the password. */
function lines(text: string): string[] {
  const all = text.replace(/^\ufeff/, '').split(/[\r\n]/);
  return all.some(trim) ? all.filter(trim) : all.filter(Boolean).slice(0, 1);
}

export function password(what: string, text: unknown): string {
  const [first, second] = lines(check.text(what, text, Infinity));
  if (first === undefined) throw new RangeError(`${what} must not be empty`);
  let line = trim(first) || first;
  while (clean(line) && clean(line) !== line) line = clean(line);
  if (second || /\p{Cc}/u.test(line)) {
    throw new RangeError(`${what} has a line break or another control character. Write only the password`);
  }
  if (Buffer.byteLength(line) > MAX_PASSWORD_BYTES)
    throw new RangeError(`${what} is longer than ${MAX_PASSWORD_BYTES} bytes`);
  return line;
}

/** Returns the first line of a file in UTF-8. */
export function passwordOfFile(what: string, name: unknown): string {
  const content = file(what, name);
  let text;
  try {
    text = new TextDecoder('utf-8', { fatal: true }).decode(content);
  } catch {
    throw new RangeError(`${what} names a file that is not UTF-8. Save it with that encoding`);
  }
  return password(`the password in the file of ${what}`, lines(text)[0] ?? '');
}
