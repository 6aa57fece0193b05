const WARNING_TYPE = 'ClavigerWarning';
const MAX_REMEMBERED = 1000;
export const SECRET = /-----BEGIN|claviger-handle\.[\w-]{20}/;
/** The runners of GitHub and Azure obey these commands anywhere in a line of their log. */
const COMMAND = /(##\w*)\[/g;
const warned = new Set<string>();

/** Returns a user's text for a message of one line. */
export function quote(text: string): string {
  if (SECRET.test(text)) return '(a key or a handle, which is not shown)';
  return JSON.stringify(text.length > 200 ? `${text.slice(0, 200)}…` : text).replace(COMMAND, '$1\\u005b');
}

export function warn(message: string): void {
  process.emitWarning(message, WARNING_TYPE);
}

/** `warn` needs another tick, which an exiting process does not have. */
export function warnAtExit(message: string): void {
  process.emit('warning', Object.assign(new Error(message), { name: WARNING_TYPE }));
}

/** Warns of a mistake in the program, which would otherwise repeat with each call. */
export function warnOnce(message: string): void {
  if (warned.has(message)) return;
  if (warned.size >= MAX_REMEMBERED) warned.clear();
  warned.add(message);
  warn(message);
}
