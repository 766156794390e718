/**
 * Writes and verifies the file of one Raft group. The snapshot is loaded while it is written, so a state that does not
 * load never becomes a file. The file is then read back, and must decode to the same bytes.
 */
import { crc32 } from "node:zlib";
import {
  BackupError,
  holdsValue,
  oncePerKey,
  isIntact,
  openBackup,
  readSegments,
  SnapshotCheck,
  SnapshotStubs,
  totalSegmentBytes,
  writeBackup,
  type BackupFacts,
  type OnLost,
} from "@ferrite/node/backup";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import type { BackupLocation } from "./backup-location.ts";
import type { BackupStore } from "./backup-store.ts";
import { readHeldBackup, type HeldPart } from "./held-backup.ts";
import { storeSegments, type AddedSegments } from "./segment-store.ts";

export interface BackupFile {
  /** Null: standard output. */
  readonly path: string | null;
  readonly facts: BackupFacts;
  readonly sizeBytes: number;
  /** Null unless the backup shares segment files with others. */
  readonly added: AddedSegments | null;
  /** True if the snapshot could not be loaded within the memory limit. */
  readonly exceedsMemory: boolean;
}

export interface PartWriting {
  readonly place: BackupLocation;
  /** The generated name, which applies if `place` is a folder. */
  readonly name: string;
  readonly facts: BackupFacts;
  readonly secret: string | null;
  /** The limit for loading the snapshot. Null skips that check. */
  readonly memoryBytesMax: number | null;
  readonly onStored: (sizeBytes: number) => void;
  readonly onLost: OnLost;
}

/** @throws CliError, BackupError, or a system error from the destination */
export async function writePart(
  world: World,
  part: HeldPart,
  writing: PartWriting,
): Promise<BackupFile> {
  const { place, secret, memoryBytesMax, onStored } = writing;
  const onLost = oncePerKey(writing.onLost);
  const { session, held, cold, readSegment } = part;
  const segments = cold?.segments ?? [];
  const stubs = new SnapshotStubs(segments, () => readHeldBackup(session, held));
  const added =
    cold === null || place.kind === "stream" || place.name !== null
      ? null
      : await storeSegments(place.store, {
          ...writing,
          cold,
          readSegment,
          onLost,
          stubsOf: (segment) => stubs.of(segment),
        });
  const inline = added === null ? segments : [];
  const coldFacts = {
    segments: segments.length,
    sizeBytes: totalSegmentBytes(segments),
    isInline: added === null,
  };
  const facts = segments.length === 0 ? writing.facts : { ...writing.facts, cold: coldFacts };
  const outcome = { checksum: 0, exceedsMemory: false };
  const noted = (piece: Buffer): Buffer => {
    outcome.checksum = crc32(piece, outcome.checksum);
    onStored(piece.length);
    return piece;
  };
  const body = async function* (): AsyncGenerator<Buffer> {
    const check = memoryBytesMax === null ? null : new SnapshotCheck(facts, memoryBytesMax);
    for await (const piece of part.pieces) {
      check?.write(piece);
      yield noted(piece);
    }
    outcome.exceedsMemory = check?.end() === false;
    for await (const { segment, bytes } of readSegments(inline, readSegment)) {
      for (const stub of isIntact(segment, bytes) ? [] : await stubs.of(segment)) {
        if (!holdsValue(bytes, stub)) onLost(stub);
      }
      yield noted(bytes);
    }
  };
  const bytes = writeBackup(facts, { pieces: body(), secret });
  if (place.kind === "stream") {
    const sizeBytes = await world.writeBytes(bytes);
    return { path: null, facts, added, sizeBytes, exceedsMemory: outcome.exceedsMemory };
  }
  const { store } = place;
  const name = place.name ?? writing.name;
  const path = store.pathOf(name);
  const bodyBytes = facts.sizeBytes + totalSegmentBytes(inline);
  const sizeBytes = await store.write(name, bytes, bodyBytes, async (stored) => {
    try {
      await requireContents(path, stored, { facts, secret, checksum: outcome.checksum });
    } catch (error) {
      // A named object has replaced its predecessor, so it stays unless it is known to be corrupt.
      const isRemoved = place.name === null || error instanceof BackupError;
      const note = store.showsUnverified && isRemoved ? await removal(store, name) : "";
      const text = `the new backup cannot be read back: ${(error as Error).message}${note}`;
      throw new CliError("damaged", text, { cause: error });
    }
  });
  return { path, facts, added, sizeBytes, exceedsMemory: outcome.exceedsMemory };
}

/** @throws BackupError, or the store's error */
async function requireContents(
  path: string,
  stored: AsyncIterable<Buffer>,
  written: {
    readonly facts: BackupFacts;
    readonly secret: string | null;
    readonly checksum: number;
  },
): Promise<void> {
  const backup = await openBackup(path, stored);
  try {
    let checksum = 0;
    for await (const piece of backup.body(written.secret)) checksum = crc32(piece, checksum);
    if (checksum === written.checksum && backup.header.index === written.facts.index) return;
    throw new BackupError("DAMAGED", `${path} has other contents than were written`);
  } finally {
    await backup.close();
  }
}

/** Returns a note for the error message if the file remains. */
async function removal(store: BackupStore, name: string): Promise<string> {
  try {
    await store.remove(name);
    return "";
  } catch (error) {
    return `; delete it, so that no restore uses it (${(error as Error).message})`;
  }
}
