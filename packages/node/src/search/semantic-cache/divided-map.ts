/** A map by texts that grows a part at a time. One with a million entries that grows at once holds up everybody for a tenth of a second. */
const PARTS = 1024;

export class DividedMap<Value> {
  readonly #parts: (Map<string, Value> | undefined)[] = Array.from({ length: PARTS });
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(key: string): Value | undefined {
    return this.#parts[partOf(key)]?.get(key);
  }

  set(key: string, value: Value): void {
    const part = (this.#parts[partOf(key)] ??= new Map<string, Value>());
    this.#size -= part.size;
    part.set(key, value);
    this.#size += part.size;
  }

  delete(key: string): void {
    if (this.#parts[partOf(key)]?.delete(key) === true) this.#size--;
  }
}

/** Names of places differ near their end, if anywhere. */
function partOf(key: string): number {
  let hash = key.length;
  for (let at = Math.max(0, key.length - HASHED_LENGTH); at < key.length; at++) {
    hash = (Math.imul(hash, 31) + key.charCodeAt(at)) | 0;
  }
  return (hash ^ (hash >>> 15)) & (PARTS - 1);
}

const HASHED_LENGTH = 24;
