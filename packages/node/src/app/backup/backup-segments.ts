/**
 * The segments of cold values in a backup. A single-file backup has them in its body, after the snapshot. In a folder,
 * each is a file in the format of a backup, which all backups of its Raft group share.
 */
import { createHash, createHmac } from "node:crypto";
import { Readable } from "node:stream";
import type { ColdSegment } from "@ferrite/storage";
import { BackupError } from "../export/errors.ts";
import {
  gather,
  withoutSegments,
  type ReadSegment,
  type SegmentContents,
} from "../export/segment-reading.ts";
import {
  openBackup,
  writeBackup,
  derivedKey,
  type BackupFacts,
  type Hole,
  type OpenBackup,
} from "./backup-file.ts";
import { ByteSource, FRAME_BYTES } from "./frames.ts";

const NAME = /^(\d{10})-[0-9a-f]{16}\.segment$/;
/** The errors after which another attempt to read a file cannot succeed. A file's name already proves the key. */
const CODES_OF_LOSS: ReadonlySet<string> = new Set([
  "notFound",
  "damaged",
  "FOREIGN",
  "CUT",
  "DAMAGED",
  "WRONG_KEY",
]);

/** The place of one Raft group's segment files. */
export interface SegmentFolder {
  pathOf(name: string): string;
  /** The error for a missing file has the code "notFound", and that for a media error has "damaged". */
  read(name: string): AsyncIterable<Buffer>;
}

/** What is readable of a stored segment. The caller verifies the bytes, which are zeros in each hole. */
export interface StoredSegment {
  readonly bytes: Buffer;
  readonly holes: readonly Hole[];
}

/** Names, writes and reads the segment files of one Raft group under one secret. */
export class SegmentFiles {
  readonly #clusterId: string;
  readonly #secret: string | null;
  readonly #nameKey: Buffer;

  private constructor(clusterId: string, secret: string | null, nameKey: Buffer) {
    this.#clusterId = clusterId;
    this.#secret = secret;
    this.#nameKey = nameKey;
  }

  static async of(clusterId: string, secret: string | null): Promise<SegmentFiles> {
    const salt = saltOf(clusterId);
    const key = secret === null ? salt : await derivedKey(secret, salt, "segment names");
    return new SegmentFiles(clusterId, secret, key);
  }

  /**
   * The name depends on the secret, so that a backup never relies on a file with another key or without one. It also
   * does not reveal the checksum of encrypted values.
   */
  nameOf({ id, sizeBytes, checksum }: ColdSegment): string {
    const tag = createHmac("sha256", this.#nameKey).update(`${id} ${sizeBytes} ${checksum}`);
    return `${String(id).padStart(10, "0")}-${tag.digest("hex").slice(0, 16)}.segment`;
  }

  /** Returns the contents of the file. */
  write(
    { segment, bytes }: SegmentContents,
    { node, version }: Pick<BackupFacts, "node" | "version">,
  ): AsyncGenerator<Buffer> {
    const facts: BackupFacts = {
      kind: "segment",
      clusterId: this.#clusterId,
      node,
      version,
      firstIndex: segment.id,
      index: segment.id,
      term: 0,
      firstTimeMs: 0,
      timeMs: 0,
      createdMs: Date.now(),
      keys: 0,
      users: 0,
      featureLevel: 0,
      sizeBytes: bytes.length,
      configuration: { voters: [], votersOutgoing: [], learners: [], learnersNext: [] },
    };
    const pieces = Readable.from([bytes]);
    return writeBackup(facts, { pieces, secret: this.#secret, salt: saltOf(this.#clusterId) });
  }

  /** A missing or corrupt file results in holes. @throws the folder's error if the file may be intact */
  async read(folder: SegmentFolder, segment: ColdSegment): Promise<StoredSegment> {
    const bytes = Buffer.alloc(segment.sizeBytes);
    const holes: Hole[] = [];
    let readBytes = 0;
    try {
      for await (const piece of this.#body(folder, segment, (hole) => holes.push(hole))) {
        readBytes += piece.copy(bytes, readBytes);
      }
    } catch (cause) {
      const { code = "", message } = cause as NodeJS.ErrnoException;
      if (!CODES_OF_LOSS.has(code)) throw cause;
      const error = new BackupError("DAMAGED", message, { cause });
      holes.push({ startBytes: readBytes, endBytes: bytes.length, error });
    }
    return { bytes, holes };
  }

  async *#body(
    folder: SegmentFolder,
    segment: ColdSegment,
    onHole: (hole: Hole) => void,
  ): AsyncGenerator<Buffer> {
    const name = this.nameOf(segment);
    const file = await openBackup(folder.pathOf(name), folder.read(name));
    try {
      const { kind, clusterId, index, sizeBytes, encryption } = file.header;
      const isNamed = kind === "segment" && clusterId === this.#clusterId && index === segment.id;
      // An unencrypted file could be forged, so an encrypted backup accepts none.
      const isAlike = (encryption === null) === (this.#secret === null);
      if (!isNamed || !isAlike || sizeBytes !== segment.sizeBytes) {
        throw new BackupError("DAMAGED", `${file.name} has other contents than its name says`);
      }
      yield* file.body(this.#secret, onHole);
    } finally {
      await file.close();
    }
  }
}

/** Returns null if the name is not that of a segment file. */
export function segmentIdOfName(name: string): number | null {
  const match = NAME.exec(name);
  return match === null ? null : Number(match[1]);
}

/** All segment files of a group share a salt, so that reading those of many backups runs scrypt once. */
function saltOf(clusterId: string): Buffer {
  return createHash("sha256").update(`ferrite segments ${clusterId}`).digest();
}

export interface BackupState {
  readonly snapshot: AsyncIterable<Buffer>;
  /** Call this after the snapshot was read, for every segment in order. */
  readonly readSegment: ReadSegment;
}

/**
 * `folder` is null for a backup that is read from a stream. `onProblem` learns why a part of a segment is unreadable, and
 * zeros replace that part. @throws BackupError
 */
export async function openState(
  backup: OpenBackup,
  secret: string | null,
  folder: SegmentFolder | null,
  onProblem: (text: string) => void = () => undefined,
): Promise<BackupState> {
  const { name, header } = backup;
  if (header.kind !== "state") {
    const what = header.kind === "log" ? "a part of an archived log" : "a segment of cold values";
    throw new BackupError("FOREIGN", `${name} is ${what}, not a full backup`);
  }
  const body = backup.body(secret, ({ startBytes, error }) => {
    if (startBytes < header.sizeBytes || header.cold?.isInline !== true) throw error;
    onProblem(error.message);
  });
  if (header.cold === undefined) return { snapshot: body, readSegment: withoutSegments };
  if (header.cold.isInline) {
    return inlineState(new ByteSource(name, body), header.sizeBytes, header.cold.sizeBytes);
  }
  if (folder === null) {
    throw new BackupError(
      "FOREIGN",
      `${name} has its cold values in separate files: name the backup in its folder`,
    );
  }
  const files = await SegmentFiles.of(header.clusterId, header.encryption === null ? null : secret);
  const readSegment: ReadSegment = async (segment) => {
    const subject = `segment ${segment.id} of ${name} cannot be read`;
    const { bytes, holes } = await files.read(folder, segment).catch((error: unknown) => {
      throw new BackupError("DAMAGED", `${subject}: ${(error as Error).message}`, { cause: error });
    });
    for (const { error } of holes) onProblem(`${subject}: ${error.message}`);
    return bytes;
  };
  return { snapshot: body, readSegment };
}

function inlineState(body: ByteSource, snapshotBytes: number, coldBytes: number): BackupState {
  const next = async function* (sizeBytes: number): AsyncGenerator<Buffer> {
    for (let left = sizeBytes; left > 0; left -= FRAME_BYTES) {
      yield await body.read(Math.min(left, FRAME_BYTES));
    }
    // Reading past the last byte makes the body verify its final frame and its size.
    if (body.offset === snapshotBytes + coldBytes) await body.hasMore();
  };
  return {
    snapshot: next(snapshotBytes),
    readSegment: ({ sizeBytes }) => gather(next(sizeBytes), sizeBytes),
  };
}
