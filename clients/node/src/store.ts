import { randomUUID } from 'node:crypto';
import { type Answer, type Fields, PERHAPS, fieldsOf, serialOf, textOf } from './answer';
import type { StoredRecord } from './api';
import { steady } from './clock';
import { ConflictError, LockLostError } from './errors';
import { withJson } from './json';
import { quote } from './messages';
import { GRACE_MS, RECONNECT_MS } from './times';
import type { Call, Lane, Transport } from './transport';
import type { Cancellation } from './waiting';

const OWN_PREFIX = '.claviger/';

export interface Conditions {
  /** 0 stands for an absent record. */
  readonly version?: bigint;
  readonly guard?: { readonly name: string; readonly token: bigint };
}

export function recordOf(key: string, value: Buffer, version: bigint): StoredRecord {
  return withJson({ key, value, version, text: value.toString() });
}

/** Returns a key or an item as one part of a longer name. */
export function segment(text: string): string {
  return text.replaceAll('%', '%25').replaceAll('/', '%2F');
}

/** The records of jobs and pools appear only if the prefix asks for them. */
export function isListed(key: string, prefix: string): boolean {
  return prefix.startsWith(OWN_PREFIX) || !key.startsWith(OWN_PREFIX);
}

/** The calls for records (K1 to K7), with checked arguments. Each is repeated for `limitMs` at most. */
export class Store {
  constructor(
    private readonly transport: Transport,
    private readonly lane: Lane,
    private readonly cancel?: Cancellation,
    private readonly limitMs = Infinity,
  ) {}

  async get(key: string): Promise<StoredRecord | undefined> {
    const failed = `cannot read the record ${quote(key)}`;
    const answer = await this.read(pathOf(key), failed);
    return isAbsent(answer) ? undefined : recordOf(key, answer.body, versionOf(answer, failed, false));
  }

  async put(key: string, body: string | Buffer, conditions: Conditions, ttlMs?: number): Promise<bigint> {
    const failed = `cannot write the record ${quote(key)}`;
    const path = pathOf(key) + (ttlMs ? `&ttl=${(ttlMs / 1000).toFixed(3)}` : '');
    return versionOf(await this.#write({ method: 'PUT', path, body, failed }, conditions), failed, true);
  }

  async delete(key: string, conditions: Conditions): Promise<boolean> {
    const failed = `cannot delete the record ${quote(key)}`;
    const answer = await this.#write({ method: 'DELETE', path: pathOf(key), failed }, conditions);
    if (answer.status !== 204 && !isAbsent(answer)) throw answer.refusal(failed, true);
    return answer.status === 204;
  }

  async *versions(prefix: string, after = ''): AsyncGenerator<[key: string, version: bigint | undefined]> {
    const failed = `cannot list the records that begin with ${quote(prefix)}`;
    for (;;) {
      const answer = await this.read(
        `records?q=${encodeURIComponent(prefix)}&after=${encodeURIComponent(after)}`,
        failed,
      );
      const page = answer.objects(answer.fields.records, failed);
      for (const { key, version } of page) {
        after = textOf(key);
        if (isListed(after, prefix)) yield [after, serialOf(version)];
      }
      if (page.length === 0 || !answer.fields.more) return;
    }
  }

  /** Returns up to 100 holders of a lock. */
  async holders(name: string): Promise<Fields[]> {
    const failed = `cannot read the holders of the lock ${quote(name)}`;
    const answer = await this.read(`lock?name=${encodeURIComponent(name)}`, failed);
    return answer.objects(
      answer.fields.name && !answer.fields.lock ? [] : fieldsOf(answer.fields.lock).holders,
      failed,
    );
  }

  async tokens(name: string): Promise<bigint[]> {
    return (await this.holders(name)).map(holder => serialOf(holder.token) ?? 0n);
  }

  read(path: string, failed: string): Promise<Answer> {
    return this.transport.send({
      method: 'GET',
      path,
      failed,
      lane: this.lane,
      cancel: this.cancel,
      deadline: steady() + this.limitMs,
    });
  }

  async #write(call: Omit<Call, 'lane'>, { version, guard }: Conditions): Promise<Answer> {
    const headers: Record<string, string> = { 'idempotency-key': randomUUID() };
    if (call.body !== undefined) headers['content-type'] = 'application/octet-stream';
    if (version === 0n) headers['if-none-match'] = '*';
    if (version) headers['if-match'] = `"${version}"`;
    if (guard) headers['claviger-fence'] = `${encodeURIComponent(guard.name)}=${guard.token}`;
    const answer = await this.transport.send({
      ...call,
      headers,
      deadline: steady() + Math.min(this.limitMs, RECONNECT_MS),
      // A later copy could write again (H6).
      notAfter: steady() + RECONNECT_MS + GRACE_MS,
      perhaps: PERHAPS,
      lane: this.lane,
      cancel: this.cancel,
    });
    if (answer.status !== 412 || !answer.code) return answer;
    const kind = answer.code === 'not_holding' ? LockLostError : ConflictError;
    throw new kind(answer.refusal(call.failed).message, { code: answer.code });
  }
}

function pathOf(key: string): string {
  return `record?key=${encodeURIComponent(key)}`;
}

/** A 404 of a proxy or of an older server says nothing about the record. */
function isAbsent(answer: Answer): boolean {
  return answer.status === 404 && answer.code === 'no_record';
}

function versionOf(answer: Answer, failed: string, changes: boolean): bigint {
  // A proxy that compresses an answer makes its tag weak, or appends the encoding.
  const version = serialOf(/^(?:W\/)?"(\d+)(?:-+\w+)?"$/.exec(answer.etag)?.[1]);
  if (version === undefined || answer.status >= 300) throw answer.refusal(failed, changes);
  return version;
}
