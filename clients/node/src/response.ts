import type { Instant } from './clock';
import { AccessDeniedError, RejectedError } from './errors';
import type { Server } from './url';

export const NOTHING_CHANGED = 'Nothing was changed';
export const MAYBE_APPLIED = 'The change perhaps happened';

// JSON.parse would round these numbers. Within a string, the quotation marks are escaped and cannot match.
const EXACT = /([{,]\s*"(?:token|version)"\s*:\s*)(\d+)/g;

export type Fields = Readonly<Record<string, unknown>>;

export function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {};
}

export function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

/** Returns a token or a version. */
export function serialOf(value: unknown): bigint | undefined {
  return typeof value === 'string' && /^\d{1,19}$/.test(value) ? BigInt(value) : undefined;
}

/** The response of a server, or of a proxy in front of it. */
export class Response {
  /** Whether an earlier try of the call may have reached a server. */
  retried = false;
  #fields?: Fields;

  constructor(
    readonly server: Server,
    readonly status: number,
    readonly body: Buffer,
    readonly etag: string,
    /** The time just before this try of the call was sent. Validity counts from it. */
    readonly sent: Instant,
    /** Texts that no message may show. */
    private readonly secrets: { readonly id?: string; readonly basic?: string },
  ) {}

  /** The JSON object in the body. It is empty for any other body. */
  get fields(): Fields {
    try {
      return (this.#fields ??= fieldsOf(JSON.parse(this.body.toString().replace(EXACT, '$1"$2"'))));
    } catch {
      return (this.#fields = {});
    }
  }

  /** The code of Claviger's error. The errors of proxies and other programs have none. */
  get code(): string {
    return textOf(this.fields.code);
  }

  /** Whether the server had no slot for the connection, and has not run the call. Other limits have the same code. */
  get refusesConnection(): boolean {
    return this.status === 503 && this.code === 'overloaded' && this.reason.includes('too many connections');
  }

  get reason(): string {
    const text =
      (this.code ? textOf(this.fields.message) || this.code : textOf(this.fields.error)) ||
      `HTTP status ${this.status}`;
    return [this.secrets.id, this.secrets.basic]
      .reduce<string>((rest, secret) => (secret ? rest.replaceAll(secret, '…') : rest), text)
      .replace(/(\. Nothing was changed)?\.?$/, '');
  }

  /** Returns whether the call has succeeded, and a field is a list. */
  hasList(list: unknown): list is unknown[] {
    return this.status === 200 && Array.isArray(list);
  }

  /** Returns a list in the fields of a successful response. */
  objects(list: unknown, failed: string): Fields[] {
    if (!this.hasList(list)) throw this.rejection(failed);
    return list.map(fieldsOf);
  }

  /** Returns the error for a response that the caller does not expect. `failed` begins its message. */
  rejection(failed: string, changes = false): RejectedError {
    const maybeApplied = changes && (this.retried || this.status < 300 || this.status === 500);
    const kind = this.status === 401 || this.status === 403 ? AccessDeniedError : RejectedError;
    return new kind(`${failed}: ${this.#cause()}. ${maybeApplied ? MAYBE_APPLIED : NOTHING_CHANGED}`, {
      code: this.code,
      maybeApplied,
    });
  }

  #cause(): string {
    const { name } = this.server;
    if (this.status === 401) {
      const inJob = process.env.CLAVIGER_LOCK ? '. Within a job, claviger run removes CLAVIGER_PASSWORD' : '';
      return this.secrets.basic
        ? `${name} refuses the password. Check password, passwordFile or their variables`
        : `${name} needs a password. Pass passwordFile, or set CLAVIGER_PASSWORD_FILE${inJob}`;
    }
    if (this.code === 'other_capacity')
      return `${this.reason}. Only the option limit may differ between callers, if all of them pass it`;
    if (this.code || (this.status === 403 && this.fields.error)) return this.reason;
    if (this.status >= 300 && this.status < 400)
      return `${name} redirects the call, and the client follows no redirect. Use the final URL`;
    return (
      `${name} answers with HTTP status ${this.status}, but not as Claviger's API.` +
      " Check that the URL names the HTTP port of a current 'claviger serve'"
    );
  }
}
