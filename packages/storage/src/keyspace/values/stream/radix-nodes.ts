/**
 * How many nodes a radix tree of Redis has for keys of one length that come in their order: one for each key, one where keys
 * part, and one for each row of bytes in between that all keys below have in common.
 */
export class RadixNodes {
  readonly #keyLength: number;
  readonly #before: Uint8Array;
  /** Where the last key parts from earlier ones, from the root on. */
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

  /** To be asked once, at the end. */
  total(): number {
    if (this.#count === 0) return 1;
    this.#addBetween(-1, this.#close(-1));
    return this.#count;
  }

  /** Leaves the partings that lie deeper; returns the highest of them, or where the key ends. */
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
