/**
 * Loads a snapshot directory at startup. It fails if the newest snapshot is corrupt, because silently using an older one would lose
 * acknowledged writes. It removes temporary files left by a crash.
 */
import { checkAtRestKeys, type AtRestKeys, type RandomBytes } from "../encryption/file-envelope.ts";
import { readAt, withFile, type FileSystem, type FileHandle } from "../files/file-system.ts";
import * as format from "../formats/snapshot-format.ts";
import { crc32 } from "node:zlib";
import type { SnapshotMeta } from "@ferrite/raft";
import { StorageError, damaged, notAuthentic, type StorageErrorPlace } from "../errors.ts";
import { openBlock, type ReadableBody } from "./snapshot-blocks.ts";
import type { FileOwner } from "../formats/file-header.ts";

export interface SnapshotStoreOptions extends FileOwner {
  /** The keys for encrypting new snapshots and reading encrypted ones. Default: null, no encryption. */
  readonly encryption?: AtRestKeys | null;
  /** The source of data keys. Defaults to the system's; the simulator passes its own. */
  readonly randomBytes?: RandomBytes;
  /** Created if missing. It should contain nothing else. */
  readonly directory: string;
}

/** The file name suffix of an unfinished snapshot. */
export const temporarySuffix = ".tmp";

/**
 * Returns the snapshots, oldest first. It verifies the newest completely, and the others except for their bodies.
 *
 * Throws a `StorageError` naming the file, and removes nothing, if one is corrupt or foreign.
 */
export function loadSnapshots(
  fileSystem: FileSystem,
  options: SnapshotStoreOptions,
): StoredSnapshot[] {
  if (options.encryption) {
    checkAtRestKeys(options.encryption);
  }
  fileSystem.makeDirectory(options.directory);
  const names = fileSystem.list(options.directory);
  const finished = names.filter((name) => format.snapshotPositionOf(name) !== null);
  const snapshots = finished.map((name, i) =>
    verifySnapshot(fileSystem, {
      ...options,
      file: `${options.directory}/${name}`,
      body: i === finished.length - 1,
    }),
  );
  for (const name of names) {
    if (name.startsWith("snapshot-") && name.endsWith(temporarySuffix)) {
      fileSystem.remove(`${options.directory}/${name}`);
    }
  }
  // After a process crash, the newest rename may not be durable yet, and log compaction is about to rely on it.
  fileSystem.syncDirectory(options.directory);
  return snapshots;
}

/** A complete snapshot on disk. */
export interface StoredSnapshot extends ReadableBody {
  readonly meta: SnapshotMeta;
}

/**
 * Verifies the header, metadata, trailer and checksum table, and also every block if `body` is set.
 *
 * Throws `damaged`, `unknownVersion`, `foreignCluster`, `foreignGroup`, `limitExceeded`, `encrypted`, `notEncrypted`,
 * `missingKey` or `wrongKey`, naming file and offset.
 */
export function verifySnapshot(
  fileSystem: FileSystem,
  expected: format.ExpectedSnapshot & { readonly body: boolean },
): StoredSnapshot {
  return withFile(fileSystem, expected.file, "read", (handle) => {
    const snapshot = readFrame(handle, expected);
    if (expected.body) {
      verifyBody(handle, snapshot);
    }
    return snapshot;
  });
}

function readFrame(handle: FileHandle, expected: format.ExpectedSnapshot): StoredSnapshot {
  const path = expected.file;
  const at = (offsetBytes: number): StorageErrorPlace => ({ file: path, offsetBytes });
  const fileBytes = handle.sizeBytes();
  const start = format.decodeSnapshotStart(
    readAt(handle, 0, format.snapshotStartBytesMax),
    expected,
  );
  const { bodyAt, cipher } = start;
  const trailerAt = fileBytes - format.snapshotTrailerBytes;
  const trailer =
    trailerAt < bodyAt
      ? null
      : format.decodeSnapshotTrailer(readAt(handle, trailerAt, format.snapshotTrailerBytes));
  if (trailer === null) {
    throw damaged(
      "The end of this snapshot is missing or does not match its checksum",
      at(Math.max(trailerAt, 0)),
    );
  }
  if (trailer.bodyBytes > format.snapshotBodyBytesMax) {
    throw new StorageError(
      "limitExceeded",
      `This snapshot has ${trailer.bodyBytes} bytes; at most ${format.snapshotBodyBytesMax} are allowed`,
      { place: at(trailerAt) },
    );
  }
  const tableBytes = format.snapshotTableBytes(trailer.bodyBytes, cipher !== null);
  const blocksAt = bodyAt + trailer.bodyBytes;
  const fits = trailer.headerChecksum === start.checksum && blocksAt + tableBytes === trailerAt;
  if (!fits) {
    throw damaged("Beginning and end of this snapshot do not belong together", at(trailerAt));
  }
  const table = readAt(handle, blocksAt, tableBytes);
  if (crc32(table) !== trailer.blocksChecksum) {
    throw damaged("The block checksums of this snapshot are wrong", at(blocksAt));
  }
  const blocks = format.decodeSnapshotTable(table, { ...trailer, cipher });
  if (blocks === null) {
    throw notAuthentic("The end of this snapshot", at(blocksAt));
  }
  const { meta } = start;
  if (!path.endsWith(`/${format.snapshotFileName(meta)}`)) {
    const text = `This file holds the snapshot at index ${meta.index}, term ${meta.term}; its name says something else`;
    throw damaged(text, at(0));
  }
  return { path, meta: { ...meta, sizeBytes: trailer.bodyBytes }, bodyAt, blocks, cipher };
}

function verifyBody(handle: FileHandle, snapshot: StoredSnapshot): void {
  const block = new Uint8Array(format.snapshotBlockBytes);
  for (const number of snapshot.blocks.checksums.keys()) {
    const start = number * format.snapshotBlockBytes;
    const length = Math.min(format.snapshotBlockBytes, snapshot.meta.sizeBytes - start);
    const count = handle.read(block.subarray(0, length), snapshot.bodyAt + start);
    openBlock(snapshot, number, block.subarray(0, count));
  }
}
