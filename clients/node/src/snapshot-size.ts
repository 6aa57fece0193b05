import { quote, warn } from './messages';
import { MAX_ENTRIES } from './watch-targets';

const MAX_SIZE = 4 << 20;

/** Warns once if a watch has shown more than a snapshot may have. It would otherwise fail long after the mistake. */
export class SnapshotSizeTracker {
  #sizes? = new Map<string, number>();
  #sum = 0;

  constructor(private readonly name: string) {}

  reset(): void {
    this.#sizes?.clear();
    this.#sum = 0;
  }

  /** Records the size of an entry, or its removal. */
  update(id: string, size?: number): void {
    if (!this.#sizes) return;
    this.#sum += (size ?? 0) - (this.#sizes.get(id) ?? 0);
    if (size === undefined) this.#sizes.delete(id);
    else this.#sizes.set(id, size);
    if (this.#sizes.size <= MAX_ENTRIES && this.#sum <= MAX_SIZE) return;
    this.#sizes = undefined;
    warn(
      `the watch of ${quote(this.name)} has grown beyond 10,000 entries or 4 MiB.` +
        ' It will fail at its next snapshot, as after a restart. Use a longer prefix',
    );
  }
}
