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
  onString(record: Readonly<SnapshotRecord>): void;
  /** Receives all other keys. The entry is valid only during the call. */
  onKey(keyspace: Keyspace, ref: EntryRef): void;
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
  const keyspace = new Keyspace({ hashSeed: header.hashSeed ?? 0, coldValues: spool });
  keyspace.cold.segments.restore(header.cold ?? null);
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
      if (isWanted(record.buffer, record.keyStart, record.keyEnd)) visitor.onString(record);
    },
    takeKey(ref) {
      if (!isVisible(ref)) return true;
      const place = keyspace.cold.placeOf(ref);
      if (place !== null && spool.isLost(place)) visitor.onLost(keyAt(keyspace, ref));
      else visitor.onKey(keyspace, ref);
      return true;
    },
    onInvalid: ({ database, name }) => visitor.onLost({ database, name }),
  });
  for (const piece of withSegments(pieces, segmentsOf(header.cold), source, spool)) {
    records.write(piece);
    spool.countWork(piece.length);
  }
  records.end();
  let cursor = 0n;
  do {
    const refs: EntryRef[] = [];
    cursor = keyspace.scanAll(cursor, SCANNED_KEYS, 0, (ref) => refs.push(ref));
    for (const ref of refs.filter(isVisible)) {
      if (!spool.hasImperfect || dropLost(keyspace, ref, spool.isLost, visitor.onLost))
        visitor.onKey(keyspace, ref);
    }
  } while (cursor !== 0n);
}

/** Makes the segments readable before it yields the first piece. Unless they are a node's files, they follow the snapshot, which must wait. */
function* withSegments(
  pieces: Iterable<Buffer>,
  segments: readonly ColdSegment[],
  source: StateSource,
  spool: Spool,
): Generator<Buffer> {
  if (segments.length === 0) return yield* pieces;
  let endBytes = 0;
  const starts = new Map(
    segments.map(({ id, sizeBytes }) => [id, (endBytes += sizeBytes) - sizeBytes]),
  );
  const fetch = (segment: ColdSegment): Buffer =>
    source.readSegment(segment, starts.get(segment.id)!);
  if (source.nodeFiles !== null) {
    const options = { ...source.nodeFiles, keepsUnfinished: true, openFilesMax: OPEN_FILES_MAX };
    spool.node = { files: ColdFiles.open(new NodeFileSystem(), options), fetch };
    return yield* pieces;
  }
  const parts = Array.from(pieces, (piece) => {
    spool.append(piece);
    return { lengthBytes: piece.length, checksum: crc32(piece) };
  });
  for (const segment of segments) spool.sealed(segment, fetch(segment));
  let startBytes = 0;
  for (const { lengthBytes, checksum } of parts.filter((part) => part.lengthBytes > 0)) {
    const piece = spool.readAt(startBytes, lengthBytes);
    if (crc32(piece) !== checksum) throw new BackupError("DAMAGED", "a temporary file is corrupt");
    startBytes += lengthBytes;
    yield piece;
  }
}

/** Returns the state's header and the bytes of its keyspace. */
function splitHeader(snapshot: Iterator<Buffer>): {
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
