/** In a slot migration ("move"), the keys whose current value the target shard lacks, and the batches that carry them. */
import { createCipheriv, randomBytes } from "node:crypto";
import type { Chunk, ColdPlace, EntryRef, ExportOptions, ValueExport } from "@ferrite/storage";
import { NameMap, NameSet } from "../../engine/commands/registry/name-map.ts";
import { slotOf } from "../../engine/shards/slots.ts";
import { CHUNK, movedKey, valueRecord } from "../../engine/state-machine/shards/moved-keys.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import type { ColdKeys } from "../../engine/commands/views/cold-keys.ts";

/** A batch ends at either limit, so that storing it blocks the target for a few milliseconds. */
export const BATCH_KEYS_MAX = 1024;
export const BATCH_BYTES_MAX: number = 256 * 1024;
/** Space for the other fields of a batch's record and frame. */
const RECORD_OVERHEAD_BYTES = 4096;
/** The memory for changed elements of large values. A collection that finds none left is sent again. */
const CHANGE_BYTES_MAX = 32 * 1024 * 1024;
/** An error shows this much of a key. */
const SHOWN_KEY_BYTES_MAX = 100;
const KEY_INTRODUCTION = "; its key is ";

export interface Batch {
  readonly records: Buffer[];
  /** Its size, plus the work of storing the elements of chunks. */
  costBytes: number;
  /** The keys that the batch completes. A large value counts when a pass over it ends. */
  keyCount: number;
}

export class PendingKeys {
  /** The cold pages with which the last chunk's collection goes on. A chunk cannot be undone, so they are loaded before it. */
  nextPages: readonly ColdPlace[] = [];
  #preparedName: string | null = null;
  readonly #machine: Pick<StateMachine, "keyspace" | "expiryTimeMs">;
  readonly #recordBytesMax: number;
  readonly #exportOptions: ExportOptions;
  /** In the order in which they are sent. */
  readonly #names = new NameSet();
  /**
   * The exports of values that are unfinished at the target. They stay open until the slots are frozen (closed to
   * writes), because the values may change again.
   */
  readonly #exports = new NameMap<ValueExport>();
  /** The large values that were finished before the freeze. One that changes afterwards gets an export that stays open. */
  readonly #finishedEarly = new NameSet();
  #finishes = false;

  constructor(
    machine: Pick<StateMachine, "keyspace" | "expiryTimeMs">,
    frameBytesMax: number,
    chunkBytes: number,
  ) {
    this.#machine = machine;
    this.#recordBytesMax = frameBytesMax - BATCH_BYTES_MAX - RECORD_OVERHEAD_BYTES;
    this.#exportOptions = { chunkBytes, digest: newDigest(), changeBytesLeft: CHANGE_BYTES_MAX };
  }

  get size(): number {
    return this.#names.size;
  }

  add(name: string): void {
    this.#names.add(name);
    this.#exports.get(name)?.markChanged();
  }

  /** Call this once the slots are frozen. */
  finishLargeValues(): void {
    this.#finishes = true;
    for (const name of this.#exports.keys()) this.#names.add(name);
  }

  /** The keys that the next batch begins with, for as long as their cold values fit into it. None unless the first is on disk. */
  nextNames(cold: ColdKeys): string[] {
    const names: string[] = [];
    let bytes = 0;
    for (const name of this.#names) {
      bytes += cold.lackingBytes(name);
      if (bytes === 0) break;
      if (names.push(name) >= BATCH_KEYS_MAX || bytes >= BATCH_BYTES_MAX) break;
    }
    return names;
  }

  /** True if the batch is ready, false if the caller should let other work run, load `nextNames` and call again, or an error. */
  fillBatch(batch: Batch, cold?: ColdKeys): boolean | string {
    for (const name of this.#names) {
      if (cold?.lackingBytes(name)) return false;
      const key = Buffer.from(name, "latin1");
      const { keyspace, expiryTimeMs } = this.#machine;
      const ref = keyspace.find(key, 0, key.length, expiryTimeMs);
      const record = this.#wholeRecord(key, ref);
      if (record === null && ref === 0) return this.#tooLarge(key);
      if (record === null) {
        if (this.#awaitsFirstPages(name, ref)) return false;
        const chunk = this.#addChunk(batch, name, key, ref);
        if ((batch.records.at(-1)?.length ?? 0) > this.#recordBytesMax) return this.#tooLarge(key);
        // A value that keeps changing must not hold back the batch.
        if (chunk.endsPass && !chunk.isCurrent) break;
        if (!chunk.isIdle) return isFull(batch);
      } else {
        this.#closeExport(name);
        this.#names.delete(name);
        batch.records.push(record);
        batch.costBytes += record.length;
        batch.keyCount++;
      }
      if (isFull(batch)) break;
    }
    return true;
  }

  close(): void {
    for (const value of this.#exports.values()) value.close();
  }

  /** Null if the value is too large for one record. */
  #wholeRecord(key: Buffer, ref: EntryRef): Buffer | null {
    const { keyspace, expiryTimeMs } = this.#machine;
    const bytesMax = this.#exportOptions.chunkBytes;
    // The estimate can miss a long element, and the exact size is cheap only for a small value.
    const isLarge =
      ref !== 0 &&
      (keyspace.entryBytes(ref) > bytesMax || keyspace.sizes.exactBytes(ref) > bytesMax);
    const record = isLarge ? null : movedKey(keyspace, key, expiryTimeMs);
    return record !== null && record.length <= this.#recordBytesMax ? record : null;
  }

  /** Before the first chunk of a collection, this sets `nextPages` once. */
  #awaitsFirstPages(name: string, ref: EntryRef): boolean {
    if (this.#exports.has(name) || this.#preparedName === name) return false;
    this.#preparedName = name;
    const places: ColdPlace[] = [];
    let bytes = 0;
    this.#machine.keyspace.cold.pages.forEachPlace(ref, (place) => {
      if ((bytes += place.lengthBytes) <= 2 * this.#exportOptions.chunkBytes) places.push(place);
    });
    this.nextPages = places;
    return places.length > 0;
  }

  #addChunk(batch: Batch, name: string, key: Buffer, ref: EntryRef): Chunk {
    const { keyspace } = this.#machine;
    if (this.#exports.get(name)?.suits(ref) !== true) {
      this.#closeExport(name);
      this.#exports.set(name, keyspace.largeValues.beginExport(ref, this.#exportOptions));
    }
    const finishes = this.#finishes || this.#finishesEarly(name, ref);
    const chunk = this.#exports.get(name)!.nextChunk(ref, finishes);
    const { position } = chunk;
    const { pages } = keyspace.cold;
    if (position !== undefined && pages.count > 0) {
      const further = pages.placesBeyond(position, 2 * this.#exportOptions.chunkBytes).places;
      this.nextPages = [pages.placeOf(position.leafId) ?? [], further].flat();
    }
    if (chunk.steps.length > 0) {
      batch.records.push(valueRecord(keyspace, key, ref, CHUNK, chunk.steps));
      batch.costBytes += Math.max(batch.records.at(-1)!.length, chunk.costBytes);
    }
    if (!chunk.endsPass) return chunk;
    batch.keyCount++;
    this.#names.delete(name);
    if (!chunk.isCurrent) this.#names.add(name);
    else if (finishes) {
      this.#closeExport(name);
      this.#finishedEarly.add(name);
    }
    return chunk;
  }

  /** The target cannot move an unfinished value to disk, and the large values of a tiered shard may not fit its memory. */
  #finishesEarly(name: string, ref: EntryRef): boolean {
    const { cold } = this.#machine.keyspace;
    const mayBeCold = cold.segments.count > 0 && (cold.isCold(ref) || cold.isEligible(ref));
    return mayBeCold && !this.#finishedEarly.has(name);
  }

  #closeExport(name: string): void {
    this.#exports.get(name)?.close();
    this.#exports.delete(name);
  }

  #tooLarge(key: Buffer): string {
    const limit = `peer-frame-bytes-max allows ${this.#recordBytesMax} bytes`;
    return `ERR a value in slot ${slotOf(key)} is too large to move; ${limit}${KEY_INTRODUCTION}${printable(key)}`;
  }
}

export function isFull({ costBytes, keyCount }: Batch): boolean {
  return costBytes >= BATCH_BYTES_MAX || keyCount >= BATCH_KEYS_MAX;
}

/** Removes the key from a move's failure reason, so that it may be logged. */
export function withoutKey(failure: string): string {
  return failure.split(KEY_INTRODUCTION)[0];
}

function printable(key: Buffer): string {
  const text = key
    .toString("latin1", 0, SHOWN_KEY_BYTES_MAX)
    .replaceAll(
      /[^ -~]|["\\]/g,
      (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`,
    );
  return key.length > SHOWN_KEY_BYTES_MAX ? `"${text}"... (${key.length} bytes)` : `"${text}"`;
}

/**
 * GMAC is at least twice as fast as SHA-256. Neither its key nor a digest leaves this process, so a client cannot
 * construct a collision.
 */
function newDigest(): (bytes: Buffer) => string {
  const secret = randomBytes(16);
  const nonce = Buffer.alloc(12);
  return (bytes) => {
    const cipher = createCipheriv("aes-128-gcm", secret, nonce).setAAD(bytes);
    cipher.final();
    return cipher.getAuthTag().toString("latin1");
  };
}
