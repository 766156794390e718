/**
 * Visits the keys of a streamed snapshot within little memory. A key without pages is visited as it arrives. The pages of a collection
 * can be anywhere in the snapshot, so they wait in a temporary file, and those keys come last. Every read blocks.
 */
import {
  ColdFiles,
  DATABASES,
  Keyspace,
  NodeFileSystem,
  segmentsOf,
  type ColdLocation,
  type ColdSegment,
  type EntryRef,
  type SnapshotRecord,
} from "@ferrite/storage";
import { Glob } from "@ferrite/acl";
import { crc32 } from "node:zlib";
import { ShardState } from "../../engine/shards/shard-state.ts";
import {
  SnapshotHeaderReader,
  type StateHeader,
} from "../../engine/state-machine/snapshot-format.ts";
import { BackupError } from "./errors.ts";
import { dropLost, keyAt, type OnLost } from "./lost-values.ts";
import { Spool, spoolingOf } from "./spool.ts";
import { nameIn } from "../../engine/commands/arguments/database.ts";
import { NameSet } from "../../engine/commands/registry/name-map.ts";
import { byteString } from "../../engine/resp/byte-strings.ts";

/** Scanning many keys at once spares the arithmetic on the cursor. */
const SCANNED_KEYS = 256;
/** A node needs most of its open files for itself. */
const OPEN_FILES_MAX = 64;

export interface StateSource {
  readonly snapshot: Iterator<Buffer>;
  /** Without `nodeFiles`, it is called after the last piece, for every segment in order. With them, only for a segment that fails. */
  readSegment(segment: ColdSegment, startBytes: number): Buffer;
  readonly nodeFiles: ColdLocation | null;
}

export interface KeyVisitor {
  /** Called before the first key. */
  onHeader(header: StateHeader): void;
  /** Receives the resident strings. A record is valid only during the call. */
  onString(record: Readonly<SnapshotRecord>, isBlessed: boolean): void;
  /** Receives all other keys. The entry is valid only during the call. */
  onKey(keyspace: Keyspace, ref: EntryRef, isBlessed: boolean): void;
  /** A key that has lost only some pages is visited afterwards, without them. */
  readonly onLost: OnLost;
  /** Called after every few megabytes that were read, and at the same points in every run. */
  onWork(): void;
}

export interface KeyReading {
  /** The folder for the temporary file. */
  readonly temporary: string;
  /** See `spoolingOf`. */
  readonly residentBytesMax?: number;
  /** Only the keys that match this pattern are visited. */
  readonly match?: Uint8Array | undefined;
}

/** For a shard, visits only the keys in its own slots. @throws BackupError, or KeyspaceError if the snapshot is truncated or corrupt */
export function readStateKeys(
  source: StateSource,
  visitor: KeyVisitor,
  { temporary, residentBytesMax, match }: KeyReading,
): void {
  const { header, pieces } = splitHeader(source.snapshot);
  visitor.onHeader(header);
  using spool = new Spool(temporary);
  spool.onWork = () => visitor.onWork();
  const keyspace = emptyKeyspace(header, spool);
  const isReadTwice = header.blessedKeys !== undefined;
  const snapshot = withSegments(pieces, segmentsOf(header.cold), source, spool, isReadTwice);
  // The marks are among the pages, which follow the keys.
  const blessed = isReadTwice ? blessedNames(snapshot(), header, spool, residentBytesMax) : null;
  const isBlessed = (database: number, buffer: Uint8Array, start: number, end: number): boolean =>
    blessed?.has(nameIn(database, byteString(buffer, start, end))) === true;
  const visit = (ref: EntryRef): void => {
    const start = keyspace.keyStart(ref);
    const key = [keyspace.keyBuffer(ref), start, start + keyspace.keyLength(ref)] as const;
    visitor.onKey(keyspace, ref, isBlessed(keyspace.databaseOf(ref), ...key));
  };
  const slots = new ShardState();
  slots.restore(header.shard ?? null);
  const glob = match && new Glob(match, { countsLooks: false });
  const isWanted = (buffer: Uint8Array, start: number, end: number): boolean =>
    !slots.hides(buffer, start, end) &&
    (glob === undefined || glob.matchesAll || glob.matches(buffer, start, end));

  const isVisible = (ref: EntryRef): boolean => {
    const start = keyspace.keyStart(ref);
    return (
      keyspace.databaseOf(ref) < DATABASES &&
      isWanted(keyspace.keyBuffer(ref), start, start + keyspace.keyLength(ref))
    );
  };
  const records = keyspace.restore({
    ...spoolingOf(keyspace, residentBytesMax),
    takeString(record) {
      const { database, buffer, keyStart, keyEnd } = record;
      if (isWanted(buffer, keyStart, keyEnd))
        visitor.onString(record, isBlessed(database, buffer, keyStart, keyEnd));
    },
    takeKey(ref) {
      if (!isVisible(ref)) return true;
      const place = keyspace.cold.placeOf(ref);
      if (place !== null && spool.isLost(place)) visitor.onLost(keyAt(keyspace, ref));
      else visit(ref);
      return true;
    },
    onInvalid: ({ database, name }) => visitor.onLost({ database, name }),
  });
  for (const piece of snapshot()) {
    records.write(piece);
    spool.countWork(piece.length);
  }
  records.end();
  let cursor = 0n;
  do {
    const refs: EntryRef[] = [];
    cursor = keyspace.scanAll(cursor, SCANNED_KEYS, 0, (ref) => refs.push(ref));
    for (const ref of refs.filter(isVisible)) {
      if (!spool.hasImperfect || dropLost(keyspace, ref, spool.isLost, visitor.onLost)) visit(ref);
    }
  } while (cursor !== 0n);
}

function emptyKeyspace(header: StateHeader, spool: Spool): Keyspace {
  const keyspace = new Keyspace({ hashSeed: header.hashSeed ?? 0, coldValues: spool });
  keyspace.cold.segments.restore(header.cold ?? null);
  return keyspace;
}

function blessedNames(
  pieces: Iterable<Buffer>,
  header: StateHeader,
  spool: Spool,
  residentBytesMax: number | undefined,
): NameSet {
  const keyspace = emptyKeyspace(header, spool);
  const ignored = { takeString: () => undefined, takeKey: () => true, onInvalid: () => undefined };
  const records = keyspace.restore({ ...spoolingOf(keyspace, residentBytesMax), ...ignored });
  for (const piece of pieces) {
    records.write(piece);
    spool.countWork(piece.length);
  }
  records.end();
  const names = new NameSet();
  for (let database = 0; database < DATABASES; database++)
    keyspace.blessed.scanNames(database, 0, Infinity, (...name) =>
      names.add(nameIn(database, byteString(...name))),
    );
  return names;
}

/**
 * Makes the segments readable, and returns a function that yields the pieces. Unless the segments are a node's files, they follow the snapshot,
 * which must wait in the temporary file. With `isReadTwice`, it always does.
 */
function withSegments(
  pieces: Iterable<Buffer>,
  segments: readonly ColdSegment[],
  source: StateSource,
  spool: Spool,
  isReadTwice: boolean,
): () => Iterable<Buffer> {
  let endBytes = 0;
  const starts = new Map(
    segments.map(({ id, sizeBytes }) => [id, (endBytes += sizeBytes) - sizeBytes]),
  );
  const fetch = (segment: ColdSegment): Buffer =>
    source.readSegment(segment, starts.get(segment.id)!);
  const fetched = source.nodeFiles === null ? segments : [];
  if (source.nodeFiles !== null && segments.length > 0) {
    const options = { ...source.nodeFiles, keepsUnfinished: true, openFilesMax: OPEN_FILES_MAX };
    spool.node = { files: ColdFiles.open(new NodeFileSystem(), options), fetch };
  }
  if (fetched.length === 0 && !isReadTwice) return () => pieces;
  const parts = Array.from(pieces, (piece) => {
    spool.append(piece);
    return { lengthBytes: piece.length, checksum: crc32(piece) };
  });
  for (const segment of fetched) spool.sealed(segment, fetch(segment));
  return function* () {
    let startBytes = 0;
    for (const { lengthBytes, checksum } of parts.filter((part) => part.lengthBytes > 0)) {
      const piece = spool.readAt(startBytes, lengthBytes);
      if (crc32(piece) !== checksum)
        throw new BackupError("DAMAGED", "a temporary file is corrupt");
      startBytes += lengthBytes;
      yield piece;
    }
  };
}

/** Returns the state's header and the bytes of its keyspace. */
export function splitHeader(snapshot: Iterator<Buffer>): {
  header: StateHeader;
  pieces: Iterable<Buffer>;
} {
  const reader = new SnapshotHeaderReader();
  for (let next = snapshot.next(); next.done !== true; next = snapshot.next()) {
    const read = reader.write(next.value);
    if (read !== null)
      return { header: read.header, pieces: Iterator.concat([read.rest], Iterator.from(snapshot)) };
  }
  throw new BackupError("DAMAGED", "the snapshot is truncated inside its header");
}
