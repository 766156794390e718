/**
 * Counts the nodes that a Redis radix tree would have for sorted keys of equal length: one per key, one per branching point, and one per
 * compressed run of bytes in between.
 */
export class RadixNodes {
  readonly #keyLength: number;
  readonly #before: Uint8Array;
  /** The depths of the branching points on the path to the latest key, from the root down. */
  readonly #partings: number[] = [];
  #count = 0;

  constructor(keyLength: number) {
    this.#keyLength = keyLength;
    this.#before = new Uint8Array(keyLength);
  }

  add(buffer: Uint8Array, start: number): void {
    if (this.#count > 0) {
      let parting = 0;
      while (buffer[start + parting] === this.#before[parting]) parting += 1;
      const below = this.#close(parting);
      if (this.#partings.at(-1) !== parting) {
        this.#partings.push(parting);
        this.#count += 1;
      }
      this.#addBetween(parting, below);
    }
    this.#count += 1;
    this.#before.set(buffer.subarray(start, start + this.#keyLength));
  }

  /** Call this once, after the last key. */
  total(): number {
    if (this.#count === 0) return 1;
    this.#addBetween(-1, this.#close(-1));
    return this.#count;
  }

  /** Pops the branching points below this depth. Returns the shallowest of them, or the key length if there is none. */
  #close(parting: number): number {
    let below = this.#keyLength;
    for (let last = this.#partings.at(-1); last !== undefined && last > parting;) {
      this.#addBetween(last, below);
      below = last;
      this.#partings.pop();
      last = this.#partings.at(-1);
    }
    return below;
  }

  #addBetween(above: number, below: number): void {
    if (below - above > 1) this.#count += 1;
  }
}
