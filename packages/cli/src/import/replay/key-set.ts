/**
 * A set of keys that stores only a 52-bit hash of each, because a `Set` of names would not fit a large keyspace. Among
 * 100 million keys, one lookup in 45 million finds a key that is not there.
 */
import { hash } from "node:crypto";
import { keyId, type DatabaseKey } from "../keys.ts";

const FREE = 0;
const DELETED = -1;
const HASH_DIGITS = 13;

export class KeySet {
  size = 0;
  #slots = new Float64Array(1024);
  #used = 0;

  has(key: DatabaseKey): boolean {
    return this.size > 0 && this.#slots[this.#find(hashOf(key))] !== FREE;
  }

  add(key: DatabaseKey): void {
    if (this.#used > this.#slots.length * 0.7) {
      const old = this.#slots;
      this.#slots = new Float64Array(2 * old.length);
      this.size = this.#used = 0;
      for (const each of old) if (each > 0) this.#insert(each);
    }
    this.#insert(hashOf(key));
  }

  /** Returns whether the set had the key. */
  delete(key: DatabaseKey): boolean {
    if (this.size === 0) return false;
    const at = this.#find(hashOf(key));
    if (this.#slots[at] === FREE) return false;
    this.#slots[at] = DELETED;
    this.size--;
    return true;
  }

  #insert(value: number): void {
    const at = this.#find(value);
    if (this.#slots[at] !== FREE) return;
    this.#slots[at] = value;
    this.size++;
    this.#used++;
  }

  /** The position of the value, or the free one at which it belongs. */
  #find(value: number): number {
    const slots = this.#slots;
    let at = value % slots.length;
    while (slots[at] !== FREE && slots[at] !== value) at = (at + 1) % slots.length;
    return at;
  }
}

function hashOf(key: DatabaseKey): number {
  return Number.parseInt(hash("sha1", keyId(key)).slice(0, HASH_DIGITS), 16) + 1;
}
