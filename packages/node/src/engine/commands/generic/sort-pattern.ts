/**
 * A BY or GET pattern. It names a key or hash field, with the element in place of the first `*`. The pattern `#` means
 * the element itself.
 */
import {
  copyBytes,
  ValueType,
  type ByteRange,
  type EntryRef,
  type KeyspaceApi,
} from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { findNamedToRead } from "../lookup.ts";

const ARROW = "->";

export interface Found extends ByteRange {
  readonly buffer: Buffer;
}

export class SortPattern {
  readonly #isElement: boolean;
  /** Null if the pattern has no `*`, and so names no key. */
  readonly #prefix: Buffer | null;
  readonly #postfix: Buffer;
  /** Null if the pattern names a string key. */
  readonly #field: Buffer | null;

  /** `text` is latin1. */
  constructor(text: string) {
    this.#isElement = text === "#";
    const star = text.indexOf("*");
    const arrow = star < 0 ? -1 : text.indexOf(ARROW, star + 1);
    const hasField = arrow >= 0 && arrow + ARROW.length < text.length;
    this.#prefix = star < 0 ? null : Buffer.from(text.slice(0, star), "latin1");
    this.#postfix = Buffer.from(text.slice(star + 1, hasField ? arrow : undefined), "latin1");
    this.#field = hasField ? Buffer.from(text.slice(arrow + ARROW.length), "latin1") : null;
  }

  /** The entry that the pattern names for this element, or 0. It does not count as an access. */
  peek(keyspace: KeyspaceApi, element: Found): EntryRef {
    if (this.#prefix === null) return 0;
    const key = this.#keyOf(this.#prefix, element);
    return keyspace.find(key, 0, key.length, 0);
  }

  #keyOf(prefix: Buffer, { buffer, start, end }: Found): Buffer {
    const postfix = this.#postfix;
    const key = Buffer.allocUnsafe(prefix.length + end - start + postfix.length);
    copyBytes(prefix, 0, prefix.length, key, 0);
    copyBytes(buffer, start, end, key, prefix.length);
    copyBytes(postfix, 0, postfix.length, key, key.length - postfix.length);
    return key;
  }

  /** Returns the value for this element, or null. The range is valid until the keyspace changes. */
  find(context: KeyContext, element: Found): Found | null {
    if (this.#isElement) return element;
    if (this.#prefix === null) return null;
    const { keyspace } = context;
    const ref = findNamedToRead(context, this.#keyOf(this.#prefix, element));
    if (ref === 0) return null;
    if (this.#field !== null) {
      const { hashes } = keyspace;
      if (keyspace.type(ref) !== ValueType.Hash) return null;
      hashes.open(ref, context.nowMs);
      return hashes.find(this.#field, 0, this.#field.length)
        ? { buffer: hashes.buffer, start: hashes.valueStart, end: hashes.valueEnd }
        : null;
    }
    if (keyspace.type(ref) !== ValueType.String) return null;
    const start = keyspace.valueStart(ref);
    return { buffer: keyspace.valueBuffer(ref), start, end: start + keyspace.valueLength(ref) };
  }
}
