const MAX_REMEMBERED = 1000;
const warned = new Set<string>();

/** Returns a user's text for a message of one line. */
export function quote(text: string): string {
  return JSON.stringify(text.length > 200 ? `${text.slice(0, 200)}…` : text);
}

export function warn(message: string): void {
  process.emitWarning(message, 'ClavigerWarning');
}

/** Warns of a mistake in the program, which would otherwise repeat with each call. */
export function warnOnce(message: string): void {
  if (warned.has(message)) return;
  if (warned.size >= MAX_REMEMBERED) warned.clear();
  warned.add(message);
  warn(message);
}
