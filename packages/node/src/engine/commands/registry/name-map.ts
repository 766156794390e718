/**
 * An insertion-ordered Map and Set for names that clients choose. V8 hashes a long string by its length alone, so long
 * names of equal length would all collide. They are therefore split into pieces and kept in a trie, and the last piece
 * serves as the key.
 */

/** The longest string that V8 hashes by its content. */
export const HASHED_LENGTH_MAX = 16_383;

interface Piece {
  readonly text: string;
  readonly before: Piece | null;
  readonly behind: Map<string, Piece>;
  /** The name that ends at this piece; empty if there is none. */
  name: string;
}

/** The subset of Map that the backing store must implement. */
interface Entries<Key, Value> extends Iterable<[Key, Value]> {
  readonly size: number;
  get(key: Key): Value | undefined;
  set(key: Key, value: Value): unknown;
  delete(key: Key): boolean;
  clear(): void;
  values(): IterableIterator<Value>;
}

export class NameMap<Value extends {} | null> {
  readonly #entries: Entries<string | Piece, Value>;
  /** The root of the trie; null until a long name is added. */
  #root: Piece | null = null;

  /** `entries` must be empty. */
  constructor(entries: Entries<string | Piece, Value> = new Map()) {
    this.#entries = entries;
  }

  get size(): number {
    return this.#entries.size;
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  get(name: string): Value | undefined {
    if (name.length <= HASHED_LENGTH_MAX) return this.#entries.get(name);
    const last = this.#find(name);
    return last === null ? undefined : this.#entries.get(last);
  }

  set(name: string, value: Value): void {
    this.#entries.set(name.length <= HASHED_LENGTH_MAX ? name : this.#make(name), value);
  }

  delete(name: string): boolean {
    if (name.length <= HASHED_LENGTH_MAX) return this.#entries.delete(name);
    let piece = this.#find(name);
    if (piece === null || !this.#entries.delete(piece)) return false;
    piece.name = "";
    while (piece.before !== null && piece.name === "" && piece.behind.size === 0) {
      piece.before.behind.delete(piece.text);
      piece = piece.before;
    }
    return true;
  }

  clear(): void {
    this.#entries.clear();
    this.#root = null;
  }

  *keys(): IterableIterator<string> {
    for (const [key] of this.#entries) yield nameOf(key);
  }

  values(): IterableIterator<Value> {
    return this.#entries.values();
  }

  *[Symbol.iterator](): IterableIterator<[string, Value]> {
    for (const [key, value] of this.#entries) yield [nameOf(key), value];
  }

  #find(name: string): Piece | null {
    let piece = this.#root;
    for (let at = 0; at < name.length && piece !== null; at += HASHED_LENGTH_MAX) {
      piece = piece.behind.get(name.slice(at, at + HASHED_LENGTH_MAX)) ?? null;
    }
    return piece;
  }

  #make(name: string): Piece {
    let piece = (this.#root ??= newPiece("", null));
    for (let at = 0; at < name.length; at += HASHED_LENGTH_MAX) {
      const text = name.slice(at, at + HASHED_LENGTH_MAX);
      piece = piece.behind.get(text) ?? newPiece(text, piece);
    }
    piece.name ||= name;
    return piece;
  }
}

function newPiece(text: string, before: Piece | null): Piece {
  const piece = { text, before, behind: new Map<string, Piece>(), name: "" };
  before?.behind.set(text, piece);
  return piece;
}

function nameOf(key: string | Piece): string {
  return typeof key === "string" ? key : key.name;
}

export class NameSet {
  readonly #names = new NameMap<string>();

  constructor(names: readonly string[] = []) {
    for (const name of names) this.add(name);
  }

  get size(): number {
    return this.#names.size;
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  add(name: string): this {
    this.#names.set(name, name);
    return this;
  }

  delete(name: string): boolean {
    return this.#names.delete(name);
  }

  [Symbol.iterator](): IterableIterator<string> {
    return this.#names.values();
  }
}
