/**
 * The serial numbers in a revocation list. A Set of a million strings would take a second and 100 MB, so a hash table
 * holds offsets into the list's own bytes instead. It is plain data, so that a worker thread can build it.
 *
 *   entry       { serial INTEGER, date Time, extensions? }
 *   extensions  { { OBJECT IDENTIFIER, critical BOOLEAN?, OCTET STRING }, ... }
 */
import { DerError, DerReader, TAG } from "./der.ts";

/** The DER encodings of 2.5.29.21 and 2.5.29.29. */
const REASON_CODE = 0x551d15;
const CERTIFICATE_ISSUER = 0x551d1d;
/** The reason code removeFromCRL. */
const REMOVE_FROM_LIST = 8;
/** Guarantees that the byte before a serial number is its length. RFC 5280, 4.1.2.2 allows 20. */
const SERIAL_BYTES_MAX = 127;

export interface RevokedSerials {
  /** The content of `revokedCertificates`. */
  readonly entries: Uint8Array;
  /** An open-addressing table of the serial numbers' offsets, with 0 for a free slot. At least half of it is free. */
  readonly slots: Uint32Array;
  readonly count: number;
}

/** @throws DerError if an entry has an unsupported extension or concerns another CA's certificate */
export function readRevokedSerials(entries: Buffer): RevokedSerials {
  const slots = new Uint32Array(slotsFor(countOf(entries)));
  let count = 0;
  const list = new DerReader(entries);
  const entry = new DerReader(entries);
  const extensions = new DerReader(entries);
  const extension = new DerReader(entries);
  while (!list.isDone) {
    list.step(TAG.sequence);
    entry.enter(list);
    entry.step(TAG.integer);
    const start = entry.contentStart;
    if (entry.contentEnd - start > SERIAL_BYTES_MAX) {
      throw new DerError(`a certificate's serial number is longer than ${SERIAL_BYTES_MAX} bytes`);
    }
    entry.step(entry.nextTag === TAG.utcTime ? TAG.utcTime : TAG.generalizedTime);
    if (!entry.isDone) {
      entry.step(TAG.sequence);
      extensions.enter(entry);
      entry.end();
      if (isTakenOff(entries, extensions, extension)) continue;
    }
    const slot = slotOf(entries, slots, entries, start);
    if (slots[slot] === 0) count++;
    slots[slot] = start;
  }
  return { entries, slots, count };
}

/** `serial` is in the form of `serialText`. */
export function isRevoked({ entries, slots }: RevokedSerials, serial: string): boolean {
  if (serial.length > SERIAL_BYTES_MAX) return false;
  const bytes = Buffer.from(`\0${serial}`, "latin1");
  bytes[0] = serial.length;
  return slots[slotOf(entries, slots, bytes, 1)] !== 0;
}

function countOf(entries: Buffer): number {
  const list = new DerReader(entries);
  let count = 0;
  for (; !list.isDone; count++) list.step(TAG.sequence);
  return count;
}

/** A power of two, so that a mask maps a hash to a slot. */
function slotsFor(count: number): number {
  return 2 ** Math.ceil(Math.log2(2 * count + 2));
}

/** Whether the entry is a removal. Unknown critical extensions change its meaning and must be rejected (RFC 5280, 5.3). */
function isTakenOff(entries: Buffer, extensions: DerReader, extension: DerReader): boolean {
  let isRemoval = false;
  let isRevocation = false;
  while (!extensions.isDone) {
    extensions.step(TAG.sequence);
    extension.enter(extensions);
    extension.step(TAG.objectIdentifier);
    const from = extension.contentStart;
    const idLength = extension.contentEnd - from;
    const id = idLength === 3 ? entries.readUIntBE(from, 3) : 0;
    let isCritical = false;
    if (extension.nextTag === TAG.boolean) {
      extension.step(TAG.boolean);
      isCritical = entries[extension.contentStart] !== 0;
    }
    if (id === CERTIFICATE_ISSUER) {
      throw new DerError(
        "it is an indirect list, with certificates of other CAs: only direct lists are supported",
      );
    }
    if (isCritical && id !== REASON_CODE) {
      const name = dotted(entries.subarray(from, from + idLength));
      throw new DerError(`an entry has the critical extension ${name}`);
    }
    extension.step(TAG.octetString);
    if (id !== REASON_CODE) continue;
    if (reasonIn(entries, extension) === REMOVE_FROM_LIST) isRemoval = true;
    else isRevocation = true;
  }
  return isRemoval && !isRevocation;
}

/** Parses the one-byte ENUMERATED in the last OCTET STRING read. */
function reasonIn(entries: Buffer, extension: DerReader): number {
  const at = extension.contentStart;
  const isOne = extension.contentEnd - at === 3 && entries[at] === TAG.enumerated;
  if (!isOne || entries[at + 1] !== 1) throw new DerError("an entry has an invalid reason code");
  return entries[at + 2];
}

/** The slot of the serial number at `start` of `bytes`, or the free slot where it belongs. */
function slotOf(entries: Uint8Array, slots: Uint32Array, bytes: Uint8Array, start: number): number {
  const end = start + bytes[start - 1];
  const from = withoutZeros(bytes, start, end);
  const mask = slots.length - 1;
  let slot = hashOf(bytes, from, end) & mask;
  while (slots[slot] !== 0 && !isSame(entries, slots[slot], bytes, from, end)) {
    slot = (slot + 1) & mask;
  }
  return slot;
}

function isSame(
  entries: Uint8Array,
  start: number,
  bytes: Uint8Array,
  from: number,
  end: number,
): boolean {
  const entryEnd = start + entries[start - 1];
  const entryFrom = withoutZeros(entries, start, entryEnd);
  if (entryEnd - entryFrom !== end - from) return false;
  for (let index = 0; index < end - from; index++) {
    if (entries[entryFrom + index] !== bytes[from + index]) return false;
  }
  return true;
}

/** Some tools pad serial numbers with zeros. */
function withoutZeros(bytes: Uint8Array, start: number, end: number): number {
  let from = start;
  while (from < end - 1 && bytes[from] === 0) from++;
  return from;
}

/** FNV-1a, with the upper bits folded into the masked ones. */
function hashOf(bytes: Uint8Array, from: number, end: number): number {
  let hash = 0x811c9dc5;
  for (let at = from; at < end; at++) hash = Math.imul(hash ^ bytes[at], 0x01000193);
  return (hash ^ (hash >>> 15)) >>> 0;
}

/** For messages only: `2.5.29.23`. */
function dotted(id: Uint8Array): string {
  const numbers: number[] = [];
  let number = 0;
  for (const byte of id) {
    number = number * 128 + (byte & 0x7f);
    if (byte >= 0x80) continue;
    numbers.push(number);
    number = 0;
  }
  const [first = 0, ...others] = numbers;
  const root = Math.min(2, Math.floor(first / 40));
  return [root, first - root * 40, ...others].join(".");
}
