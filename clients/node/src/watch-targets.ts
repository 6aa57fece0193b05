// The two targets of a watch: records and locks.
import type { Holder, LockChange, RecordChange, StoredRecord } from './api';
import * as check from './check';
import { RejectedError } from './errors';
import { withJson } from './json';
import { quote } from './messages';
import { type Fields, fieldsOf, serialOf, textOf } from './response';
import { type RecordStore, isListed, recordOf } from './store';

export const MAX_ENTRIES = 10_000;
const MAX_LISTED_HOLDERS = 100;
const LOCKS_PER_PAGE = 50;

export interface WatchTarget<C> {
  readonly of: string;
  readonly name: string;
  readonly isPrefix: boolean;
  snapshot(items: Fields[]): C;
  /** Returns undefined for a change that the caller does not see. */
  change(item: Fields): C | undefined;
  /** Returns the entry of a snapshot that an item is or changes, and its size. A removed entry has none. */
  entry(item: Fields): [id: string, size?: number];
  /** Reads the items of a snapshot from a server without watches. */
  read(store: RecordStore): Promise<Fields[]>;
}

export class WatchedRecords implements WatchTarget<RecordChange> {
  readonly of = 'records';
  #known = new Map<string, StoredRecord>();

  constructor(
    readonly name: string,
    readonly isPrefix: boolean,
  ) {
    check.text(isPrefix ? 'prefix' : 'key', name, check.MAX_KEY_LENGTH, isPrefix);
  }

  snapshot(items: Fields[]): RecordChange {
    return { type: 'snapshot', records: items.map(recordIn).filter(({ key }) => isListed(key, this.name)) };
  }

  change(item: Fields): RecordChange | undefined {
    const key = textOf(item.key);
    if (!isListed(key, this.name)) return undefined;
    if (item.type === 'put') return { type: 'put', record: recordIn(item) };
    return item.type === 'removed' ? { type: 'removed', key, expired: item.cause === 'expired' } : undefined;
  }

  entry({ type, key, value_base64: value }: Fields): [string, number?] {
    const id = textOf(key);
    return type === 'removed' ? [id] : [id, id.length + Buffer.byteLength(textOf(value), 'base64')];
  }

  async read(store: RecordStore): Promise<Fields[]> {
    const found = new Map<string, StoredRecord>();
    for await (const [key, version] of this.isPrefix ? store.versions(this.name) : [[this.name, 0n] as const]) {
      const known = this.#known.get(key);
      const record = known && known.version === version ? known : await store.get(key);
      if (record && found.set(key, record).size > MAX_ENTRIES) throw tooLarge(this.name, 'Use a longer prefix');
    }
    this.#known = found;
    return [...found.values()].map(({ key, version, value }) => ({
      key,
      version: String(version),
      value_base64: Buffer.from(value).toString('base64'),
    }));
  }
}

export class WatchedLocks implements WatchTarget<LockChange> {
  readonly of = 'locks';

  constructor(
    readonly name: string,
    readonly isPrefix: boolean,
  ) {
    check.text(isPrefix ? 'prefix' : 'name', name, check.MAX_NAME_LENGTH, isPrefix);
  }

  snapshot(items: Fields[]): LockChange {
    return { type: 'snapshot', holders: items.map(holderIn) };
  }

  change(item: Fields): LockChange | undefined {
    const holder = holderIn(item);
    if (item.type === 'granted') return { type: 'granted', holder };
    return item.type === 'ended'
      ? {
          type: 'ended',
          holder,
          cause: textOf(item.cause),
          heldMs: 1000 * Number(item.held_seconds),
          free: item.free === true,
        }
      : undefined;
  }

  entry({ type, name, token, label, actor }: Fields): [string, number?] {
    const id = `${textOf(token)} ${textOf(name)}`;
    return type === 'ended' ? [id] : [id, [name, label, actor].map(textOf).join('').length];
  }

  async read(store: RecordStore): Promise<Fields[]> {
    const items = [];
    for (const name of this.isPrefix ? await this.#names(store) : [this.name]) {
      const holders = await store.holders(name);
      if (holders.length >= MAX_LISTED_HOLDERS) throw tooLarge(name, 'Upgrade the server');
      items.push(...holders.map(holder => ({ ...holder, name, label: fieldsOf(holder.client).label })));
    }
    return items;
  }

  async #names(store: RecordStore): Promise<Set<string>> {
    const failed = `cannot list the locks that begin with ${quote(this.name)}`;
    const names = new Set<string>();
    for (let page = 1; names.size <= MAX_ENTRIES; page++) {
      const response = await store.read(`locks?sort=name&page=${page}&q=${encodeURIComponent(this.name)}`, failed);
      for (const { name } of response.objects(response.fields.locks, failed))
        if (textOf(name).startsWith(this.name)) names.add(textOf(name));
      if (!(page * LOCKS_PER_PAGE < Number(response.fields.found))) return names;
    }
    throw tooLarge(this.name, 'Use a longer prefix');
  }
}

function recordIn({ key, value_base64: value, version, ttl_seconds: seconds }: Fields): StoredRecord {
  const record = recordOf(textOf(key), Buffer.from(textOf(value), 'base64'), serialOf(version) ?? 0n);
  return typeof seconds === 'number' ? Object.assign(record, { timeLeftMs: Math.round(1000 * seconds) }) : record;
}

function holderIn({ name, token, permits, label, actor }: Fields): Holder {
  return withJson({
    name: textOf(name),
    token: serialOf(token) ?? 0n,
    permits: Number(permits),
    label: textOf(label),
    ...(textOf(actor) && { actor: textOf(actor) }),
  });
}

function tooLarge(name: string, remedy: string): RejectedError {
  return new RejectedError(`cannot watch ${quote(name)}: its snapshot has too many entries. ${remedy}`, {
    code: 'snapshot_too_large',
  });
}
