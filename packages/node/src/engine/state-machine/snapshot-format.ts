/**
 * The body of a snapshot (the store adds checksum and file header):
 *
 *   u32 length of the header   header, msgpack   records of the keyspace (storage/keyspace), to the end
 */
import {
  decodeMessagePack,
  encodeMessagePack,
  type InvalidKey,
  type Keyspace,
} from "@ferrite/storage";
import { isAnchor, type AnchorRecord } from "./anchors.ts";
import { ReplicaError } from "./errors.ts";
import type { StateHeader } from "./state-header.ts";

/** The format of the first versions, which is still written while the cluster is at feature level 0. */
const FORMAT = 2;
/** The same layout. The number differs so that the first versions reject it instead of ignoring its members. */
const FORMAT_WITH_MEMBERS = 3;
/**
 * A header holds a few records per node, up to 8 MiB of users (AclLimits.tableBytesMax, at most 16 MiB encoded), 20 MiB of scripts and
 * functions (scripts/), 8 MiB of subscriber counts (at most 16 MiB encoded), 9 MiB of index definitions and aliases (at most 18 MiB encoded), and the open segment of up to 16 MiB
 * of cold values with the table of the sealed ones. A larger header is invalid.
 */
export const SNAPSHOT_HEADER_BYTES_MAX: number = 96 * 1024 * 1024;

export function encodeHeader(header: StateHeader): Buffer {
  const isPlain = (header.members?.level ?? 0) === 0;
  const body = encodeMessagePack({ format: isPlain ? FORMAT : FORMAT_WITH_MEMBERS, ...header });
  const bytes = Buffer.allocUnsafeSlow(4 + body.length);
  bytes.writeUInt32LE(body.length, 0);
  body.copy(bytes, 4);
  return bytes;
}

/** Parses the header from the first chunks of a snapshot's body, which may be split anywhere. */
export class SnapshotHeaderReader {
  #pieces: Buffer[] = [];
  #bytes = 0;
  #wantedBytes = 4;

  /** Returns null until the header is complete, and then also the bytes behind it. @throws ReplicaError BAD_SNAPSHOT */
  write(bytes: Uint8Array): { readonly header: StateHeader; readonly rest: Buffer } | null {
    this.#pieces.push(Buffer.from(bytes));
    this.#bytes += bytes.length;
    if (this.#bytes < this.#wantedBytes) return null;
    const head = Buffer.concat(this.#pieces);
    this.#pieces = [head];
    const length = head.readUInt32LE(0);
    if (length > SNAPSHOT_HEADER_BYTES_MAX) {
      throw new ReplicaError("BAD_SNAPSHOT", `the snapshot's header claims ${length} bytes`);
    }
    this.#wantedBytes = 4 + length;
    if (head.length < this.#wantedBytes) return null;
    const header = checkHeader(decodeMessagePack(head.subarray(4, 4 + length)));
    return { header, rest: head.subarray(4 + length) };
  }
}

/** Parses a snapshot's body from arbitrarily split chunks: first the header, then the keyspace's records. */
export class SnapshotReader {
  readonly #restore: { write(bytes: Uint8Array): void; end(): void };
  readonly #onHeader: (header: StateHeader) => void;
  /** Null once the header has been read. */
  #head: SnapshotHeaderReader | null = new SnapshotHeaderReader();

  /** With `onInvalid`, keys with invalid values are left out instead of failing the restore. */
  constructor(
    keyspace: Keyspace,
    onHeader: (header: StateHeader) => void,
    onInvalid?: (key: InvalidKey) => void,
  ) {
    this.#restore = keyspace.restore({ onInvalid });
    this.#onHeader = onHeader;
  }

  /** Throws ReplicaError BAD_SNAPSHOT, or the keyspace's own error for its records. */
  write(bytes: Uint8Array): void {
    if (this.#head === null) return this.#restore.write(bytes);
    const read = this.#head.write(bytes);
    if (read === null) return;
    this.#head = null;
    this.#onHeader(read.header);
    if (read.rest.length > 0) this.#restore.write(read.rest);
  }

  end(): void {
    if (this.#head !== null)
      throw new ReplicaError("BAD_SNAPSHOT", "the snapshot ends inside its header");
    this.#restore.end();
  }
}

function checkHeader(value: unknown): StateHeader {
  const header = value as Partial<StateHeader & { format: number }> | null;
  const format = typeof header === "object" ? header?.format : undefined;
  if (header === null || (format !== FORMAT && format !== FORMAT_WITH_MEMBERS)) {
    throw new ReplicaError(
      "BAD_SNAPSHOT",
      "the snapshot's header has a format this version does not know; run the version that wrote it",
    );
  }
  const { sessions, timeMs, users, anchors, members, settings, hashSeed, auditNameKey } = header;
  const { waiting, scripts, computations, searchIndexes, shard, changes, cold } = header;
  if (!Array.isArray(sessions) || typeof timeMs !== "number" || !Number.isFinite(timeMs)) {
    throw new ReplicaError("BAD_SNAPSHOT", "the snapshot's header lacks sessions or time");
  }
  for (const record of sessions as unknown[]) {
    if (
      !Array.isArray(record) ||
      typeof record[0] !== "string" ||
      !Number.isSafeInteger(record[1]) ||
      !Number.isSafeInteger(record[2])
    ) {
      throw new ReplicaError("BAD_SNAPSHOT", "the snapshot's header holds a session that is none");
    }
  }
  if (typeof users !== "object" || users === null) {
    throw new ReplicaError("BAD_SNAPSHOT", "the snapshot's header lacks the users");
  }
  if (hashSeed !== undefined && !(Number.isSafeInteger(hashSeed) && hashSeed >= 0)) {
    throw new ReplicaError("BAD_SNAPSHOT", "the snapshot's header holds a seed that is none");
  }
  const parts = { sessions, timeMs, users, anchors: checkAnchors(anchors) };
  // Each optional part is validated by the module that restores it (see `restoreParts` in state-header.ts).
  return {
    ...parts,
    ...(typeof auditNameKey === "string" ? { auditNameKey } : {}),
    ...(members === undefined ? {} : { members }),
    ...(settings === undefined ? {} : { settings }),
    ...(waiting === undefined ? {} : { waiting }),
    ...(scripts === undefined ? {} : { scripts }),
    ...(header.subscribers === undefined ? {} : { subscribers: header.subscribers }),
    ...(computations === undefined ? {} : { computations }),
    ...(searchIndexes === undefined ? {} : { searchIndexes }),
    ...(header.imports === undefined ? {} : { imports: header.imports }),
    ...(shard === undefined ? {} : { shard }),
    ...(cold === undefined ? {} : { cold }),
    ...(header.feed === undefined ? {} : { feed: header.feed }),
    ...(hashSeed === undefined ? {} : { hashSeed }),
    ...(changes === undefined ? {} : { changes }),
  };
}

function checkAnchors(value: unknown): readonly AnchorRecord[] {
  const isRecord = (record: unknown): boolean => {
    if (!Array.isArray(record) || record.length !== 3) return false;
    const [nodeId, sequence, head] = record as [unknown, number, string];
    return typeof nodeId === "string" && isAnchor({ sequence, head });
  };
  if (!Array.isArray(value) || !value.every(isRecord)) {
    throw new ReplicaError("BAD_SNAPSHOT", "the snapshot's header holds an anchor that is none");
  }
  return value as readonly AnchorRecord[];
}
