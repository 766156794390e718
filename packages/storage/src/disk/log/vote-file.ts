/**
 * A second copy of the term and vote, outside the log, so that log corruption cannot make a node forget its vote.
 *
 *    0            512          1024
 *    +------------+------------+
 *    | slot 0     | slot 1     |     both the same, written in one write and one sync
 *    +------------+------------+
 *
 * A new term or vote is durable here **before** its log record is written, so the file is never older than the log. After a crash it
 * may be one write ahead. It then holds a vote that may never have been sent, which is harmless.
 *
 * Every vote that was sent is in both slots. A crash tears at most one slot and leaves the other old or new, either of which is
 * correct. One intact slot is therefore enough.
 *
 * The cost is one extra fdatasync per election and none for writes. If the file is missing, the log's hard state is used, and the file
 * is created when the log is opened.
 */
import {
  keySlotsAt,
  makeEnvelope,
  type AtRestKeys,
  type FileIdentity,
  type RandomBytes,
} from "../encryption/file-envelope.ts";
import { isBadBlock, notAuthentic } from "../errors.ts";
import { directoryOf, withFile, type FileHandle, type FileSystem } from "../files/file-system.ts";
import type { Vote } from "../ports.ts";
import { crc32 } from "node:zlib";
import { decodeHardState, encodeHardState } from "../formats/record-contents.ts";
import { readU16, readU32, readU64, writeU16, writeU32, writeU64 } from "../little-endian.ts";
import * as headers from "../formats/file-header.ts";

/*
 * One slot of the vote file (vote-file.ts): term and vote, with a checksum. A slot fills one sector.
 *
 *    0   magic "FERRVOTE" (8)             128  hard state, commit index 0 (record-contents.ts)
 *    8   version u16                      280  key slots (144)  } encrypted only
 *    10  flags u16 (bit 0: encrypted)     424  tag (16)         }
 *    12  group id u32                     504  CRC-32 of bytes 0..503
 *    16  counter u64                      508  end mark (4), no byte of it zero
 *    24  clusterIdSize u16
 *    26  hardStateSize u16
 *    64  cluster id, UTF-8
 *
 * The counter increases with every write. An encrypted slot gets a new data key at each write, and has the same layout as a segment
 * header. Its tag also authenticates bytes 0..127.
 */

export interface VoteFileOptions extends headers.FileOwner {
  readonly path: string;
  /** Null: the slots are written in the clear. */
  readonly encryption: AtRestKeys | null;
  readonly randomBytes: RandomBytes;
}

export interface VoteSlot {
  readonly counter: number;
  readonly vote: Vote;
  /** The ID of the node key that decrypts the slot, or 0 if it is not encrypted. */
  readonly nodeKeyId: number;
}

export const voteSlotBytes = headers.sectorBytes;

const flagEncrypted = 1;
const formatVersion = 1;
const magic = Buffer.from("FERRVOTE");
const endMark = 0xe7_9c_a5_c3;
const clusterIdAt = 64;
const hardStateAt = 128;
const checksumAt = 504;
const endMarkAt = 508;

function identityOf(options: VoteFileOptions): FileIdentity {
  const { clusterId, groupId } = options;
  return { kind: "votes", name: "votes", clusterId, groupId };
}

/** Throws `limitExceeded` when the cluster id or the vote is too long. */
export function encodeVoteSlot(
  options: VoteFileOptions,
  counter: number,
  { term, vote }: Vote,
): Uint8Array {
  const clusterId = headers.encodeClusterId(options);
  const { encryption } = options;
  const hardState = encodeHardState({ term, vote, commit: 0 });
  const bytes = new Uint8Array(voteSlotBytes);
  headers.beginHeader(bytes, magic, formatVersion, encryption === null ? 0 : flagEncrypted);
  writeU32(bytes, 12, options.groupId);
  writeU64(bytes, 16, counter);
  writeU16(bytes, 24, clusterId.length);
  writeU16(bytes, 26, hardState.length);
  bytes.set(clusterId, clusterIdAt);
  if (encryption === null) {
    bytes.set(hardState, hardStateAt);
  } else {
    const envelope = makeEnvelope(identityOf(options), encryption, options.randomBytes);
    headers.sealUnderHeader(bytes, hardStateAt, hardState, envelope);
  }
  writeU32(bytes, checksumAt, crc32(bytes.subarray(0, checksumAt)));
  writeU32(bytes, endMarkAt, endMark);
  return bytes;
}

/**
 * Decodes a slot, or returns null if it is corrupt.
 *
 * Throws `unknownVersion`, `foreignCluster`, `foreignGroup`, `encrypted`, `notEncrypted`, `missingKey` or `wrongKey` for an intact slot
 * that this node cannot use.
 */
export function decodeVoteSlot(
  bytes: Uint8Array,
  at: number,
  options: VoteFileOptions,
): VoteSlot | null {
  const place = { file: options.path, offsetBytes: at };
  const slot = bytes.subarray(at, at + voteSlotBytes);
  if (!isWhole(slot)) {
    return null;
  }
  headers.checkVersion("The vote file", slot, formatVersion, flagEncrypted, place);
  const owner = { clusterId: headers.textAt(slot, clusterIdAt, 24), groupId: readU32(slot, 12) };
  headers.checkOwner("This vote file", owner, options, place);
  const identity = headers.hasFlag(slot, flagEncrypted) ? identityOf(options) : null;
  const key = headers.fileKeyOf(slot, identity, options.encryption, place);
  const plain = headers.openUnderHeader(slot, hardStateAt, readU16(slot, 26), key);
  if (plain === null) throw notAuthentic("This vote", place);
  const hardState = decodeHardState(plain);
  if (hardState === undefined || hardState === null) {
    return null;
  }
  return {
    counter: readU64(slot, 16),
    vote: { term: hardState.term, vote: hardState.vote },
    nodeKeyId: key === null ? 0 : readU32(slot, keySlotsAt),
  };
}

function isWhole(slot: Uint8Array): boolean {
  return (
    slot.length === voteSlotBytes &&
    headers.hasMagic(slot, magic) &&
    readU32(slot, endMarkAt) === endMark &&
    readU32(slot, checksumAt) === crc32(slot.subarray(0, checksumAt))
  );
}

const slotCount = 2;

export interface VotesFound {
  readonly exists: boolean;
  /** The newest vote, or null if no slot is intact. */
  readonly vote: Vote | null;
  /** A corrupt slot is null. */
  readonly slots: readonly (VoteSlot | null)[];
}

/** Reads the file without modifying it. A slot on a bad block counts as corrupt. Throws the errors of `decodeVoteSlot`. */
export function readVotes(fileSystem: FileSystem, options: VoteFileOptions): VotesFound {
  if (!fileSystem.exists(options.path)) {
    return { exists: false, vote: null, slots: [null, null] };
  }
  return withFile(fileSystem, options.path, "read", (handle) => {
    const bytes = new Uint8Array(slotCount * voteSlotBytes);
    try {
      handle.read(bytes, 0);
    } catch (error) {
      if (!isBadBlock(error)) throw error;
    }
    const slots = Array.from({ length: slotCount }, (_, slot) =>
      decodeVoteSlot(bytes, slot * voteSlotBytes, options),
    );
    const [newest] = slots
      .filter((slot) => slot !== null)
      .toSorted((a, b) => b.vote.term - a.vote.term || b.counter - a.counter);
    return { exists: true, vote: newest?.vote ?? null, slots };
  });
}

/**
 * Returns the vote with the higher term. Within a term, a cast vote wins over none. Returns undefined if they name different candidates
 * in the same term, which means that one of them is not this node's.
 */
export function laterVote(a: Vote | null, b: Vote | null): Vote | null | undefined {
  if (a === null || b === null) {
    return a ?? b;
  }
  if (a.term !== b.term) {
    return a.term > b.term ? a : b;
  }
  if (a.vote !== null && b.vote !== null && a.vote !== b.vote) {
    return undefined;
  }
  return a.vote === null ? b : a;
}

/** The open vote file of a running log. */
export class VoteFile {
  readonly #handle: FileHandle;
  #options: VoteFileOptions;
  #counter: number;
  /** The newest vote, and whether both slots certainly hold it. */
  #vote: Vote;
  #isDurable = true;

  /**
   * Creates the file if necessary, and ensures that both slots durably hold `vote` under the current key. Call it only after all
   * startup validation has passed.
   */
  static settle(fileSystem: FileSystem, options: VoteFileOptions, vote: Vote): void {
    const found = readVotes(fileSystem, options);
    const keyId = options.encryption?.current.id ?? 0;
    const isSettled = found.slots.every(
      (slot) =>
        slot !== null &&
        slot.nodeKeyId === keyId &&
        slot.vote.term === vote.term &&
        slot.vote.vote === vote.vote,
    );
    if (isSettled) {
      return;
    }
    if (!found.exists) {
      makeFile(fileSystem, options.path);
    }
    const file = new VoteFile(fileSystem, options, found);
    try {
      file.#vote = vote;
      if (found.slots[0] === null || found.slots[1] === null) {
        // Repair the corrupt slot first, so that a crash cannot destroy the only intact one.
        file.#write(found.slots[0] === null ? 0 : 1, 1);
      }
      file.#write(0, slotCount);
    } finally {
      file.close();
    }
  }

  /** Opens a file that `settle` has prepared. */
  static resume(fileSystem: FileSystem, options: VoteFileOptions): VoteFile {
    return new VoteFile(fileSystem, options, readVotes(fileSystem, options));
  }

  private constructor(fileSystem: FileSystem, options: VoteFileOptions, found: VotesFound) {
    this.#options = options;
    this.#counter = Math.max(...found.slots.map((slot) => slot?.counter ?? 0));
    this.#vote = found.vote ?? { term: 0, vote: null };
    this.#handle = fileSystem.open(options.path, "readWrite");
  }

  /**
   * Persists a newer term or vote. An older one is ignored, because this file runs ahead of a log that waits for disk
   * space. Throws system errors, and may be retried after a full disk.
   */
  note({ term, vote }: Vote): void {
    const isNewer =
      term > this.#vote.term ||
      (term === this.#vote.term && vote !== null && vote !== this.#vote.vote);
    if (isNewer) {
      this.#vote = { term, vote };
      this.#isDurable = false;
    }
    this.sync();
  }

  /** Makes the next `sync` re-encrypt the slots, because the old key may soon be dropped. */
  useKeys(keys: AtRestKeys): void {
    this.#options = { ...this.#options, encryption: keys };
    this.#isDurable = false;
  }

  /** Writes both slots unless they are known to be up to date. Fails like `note`. */
  sync(): void {
    if (!this.#isDurable) {
      this.#write(0, slotCount);
      this.#isDurable = true;
    }
  }

  close(): void {
    this.#handle.close();
  }

  #write(firstSlot: number, count: number): void {
    this.#counter += 1;
    const slot = encodeVoteSlot(this.#options, this.#counter, this.#vote);
    const bytes = new Uint8Array(count * voteSlotBytes);
    for (let at = 0; at < bytes.length; at += voteSlotBytes) {
      bytes.set(slot, at);
    }
    this.#handle.write(bytes, firstSlot * voteSlotBytes);
    this.#handle.sync();
  }
}

/** Makes the file's length and directory entry durable before any slot is written. */
function makeFile(fileSystem: FileSystem, path: string): void {
  withFile(fileSystem, path, "create", (handle) => {
    handle.reserve(slotCount * voteSlotBytes);
    handle.sync();
  });
  fileSystem.syncDirectory(directoryOf(path));
}
