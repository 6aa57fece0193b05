import type { Instant } from './clock';
import type { Renewable } from './renewal';
import { VALIDITY_CELLS, Validity } from './validity';

const CAPACITY = 16;
const CLOSED = -1n;
const CELL_BYTES = BigInt64Array.BYTES_PER_ELEMENT;
/** An entry begins with its validity. The id is a UUID. */
const [TOKEN, TTL_MS, ID, ENTRY_CELLS] = [VALIDITY_CELLS, VALIDITY_CELLS + 1, VALIDITY_CELLS + 2, VALIDITY_CELLS + 7];
const ID_BYTES = 36;

/**
 * Passes grants to the worker thread through shared memory, because a message for each would wake it.
 *
 * The first cell counts the entries. The application raises it after it has written one, and the worker closes the batch
 * when no more come. Both compare and exchange, so no entry is missed. An entry is never used for a second grant.
 */
export class GrantBatch {
  readonly #cells: BigInt64Array;
  /** The number of entries that this thread has added, or taken. */
  #count = 0;

  constructor(readonly memory = new SharedArrayBuffer((1 + CAPACITY * ENTRY_CELLS) * CELL_BYTES)) {
    this.#cells = new BigInt64Array(memory);
  }

  get isClosed(): boolean {
    return Atomics.load(this.#cells, 0) === CLOSED;
  }

  /** For the application. Returns the validity of the grant, or nothing if the batch is full or closed. */
  add({ id, token, ttlMs }: Renewable, sent: Instant, validMs: number): Validity | undefined {
    if (this.#count === CAPACITY) return undefined;
    const entry = this.#entry();
    entry[TOKEN] = token;
    entry[TTL_MS] = BigInt(Math.floor(ttlMs));
    this.#id(entry).write(id, 'latin1');
    const validity = new Validity(entry);
    validity.confirm(sent, validMs);
    const before = BigInt(this.#count);
    if (Atomics.compareExchange(this.#cells, 0, before, before + 1n) !== before) return undefined;
    this.#count++;
    return validity;
  }

  /** For the worker. Yields the new entries, or closes the batch if there are none. */
  *take(): Generator<{ grant: Renewable; validity: Validity }> {
    const added = Atomics.compareExchange(this.#cells, 0, BigInt(this.#count), CLOSED);
    for (; this.#count < added; this.#count++) {
      const entry = this.#entry();
      const [token, ttlMs] = [Atomics.load(entry, TOKEN), Number(Atomics.load(entry, TTL_MS))];
      yield { grant: { id: this.#id(entry).toString('latin1'), token, ttlMs }, validity: new Validity(entry) };
    }
  }

  #entry(): BigInt64Array {
    return new BigInt64Array(this.memory, (1 + this.#count * ENTRY_CELLS) * CELL_BYTES, ENTRY_CELLS);
  }

  #id(entry: BigInt64Array): Buffer {
    return Buffer.from(this.memory, entry.byteOffset + ID * CELL_BYTES, ID_BYTES);
  }
}
