/** Converts snapshots to an RDB file with their keys and function libraries. */
import {
  RdbFileWriter,
  canRead,
  libraryReaders,
  VALKEY_9,
  OLDEST_SERVERS,
  type RdbTarget,
} from "../../engine/rdb/file-writer.ts";
import type { StateHeader } from "../../engine/state-machine/snapshot-format.ts";
import type { ReadSegment } from "./segment-reading.ts";
import { readStateKeys, type KeyReading, type KeyVisitor } from "./state-keys.ts";
import type { StreamPart } from "../../engine/commands/value-type-spec.ts";
import { VALUE_TYPES } from "../../engine/commands/value-types.ts";

export interface Omission {
  /** With a `StreamPart`, the file has the rest of the stream. */
  readonly kind: "key" | StreamPart | "library" | "searchIndex";
  /** Absent for a library or a search index. `type` is the reply of TYPE. */
  readonly key?: { readonly database: number; readonly name: Buffer; readonly type: string };
}

type OtherKind = Exclude<Omission["kind"], "key">;

const TEXTS: Readonly<Record<OtherKind, (count: number) => string>> = {
  idempotentIds: (count) => `the idempotent IDs of ${counted(count, "stream", "streams")}`,
  releasedEntries: (count) =>
    `the XNACK state of ${counted(count, "stream", "streams")} (released entries are pending for the consumer "")`,
  library: (count) => counted(count, "function library", "function libraries"),
  searchIndex: (count) =>
    count === 1
      ? "the definition of 1 search index (create it again with FT.CREATE)"
      : `the definitions of ${count} search indexes (create them again with FT.CREATE)`,
};

/** What an RDB file lacks because its target cannot load it. */
export class OmissionCounts {
  /** The number of omitted keys by type. */
  readonly keys: Record<string, number> = {};
  readonly others: Partial<Record<OtherKind, number>> = {};

  readonly add = ({ kind, key }: Omission): void => {
    if (kind === "key") this.keys[key!.type] = (this.keys[key!.type] ?? 0) + 1;
    else this.others[kind] = (this.others[kind] ?? 0) + 1;
  };

  /** A list for a message, which is empty if nothing was omitted. It names no key. */
  get text(): string {
    const keys = Object.values(VALUE_TYPES)
      .filter(({ name }) => name in this.keys)
      .map(({ name, nouns }) => counted(this.keys[name], ...nouns));
    const others = Object.entries(this.others).map(([kind, count]) =>
      TEXTS[kind as OtherKind](count),
    );
    return [...keys.toSorted(), ...others].join(", ");
  }
}

function counted(count: number, one: string, several: string): string {
  return `${count} ${count === 1 ? one : several}`;
}

const LIBRARY_READERS = { ...OLDEST_SERVERS, redis: 700 };

interface Library {
  readonly code: Uint8Array;
}

export interface SnapshotSource {
  readonly snapshot: AsyncIterable<Buffer>;
  readonly readSegment: ReadSegment;
}

export interface RdbConversion extends Pick<KeyReading, "onProgress" | "onLost"> {
  readonly target: RdbTarget;
  /** The file's auxiliary fields, such as ctime. */
  readonly facts: ReadonlyMap<string, string>;
  readonly onOmitted: (omission: Omission) => void;
  /** Called with the users of the first source, which an RDB file cannot hold. */
  readonly onUsers?: (users: StateHeader["users"]) => void;
  /** Called for each key and library in the file, with the oldest version of the target's server that loads it from there. */
  readonly onWritten?: (kind: "key" | "library", since: number, type?: string) => void;
}

/**
 * `sources` are one snapshot, or one of each shard. Every shard has the libraries and search indexes, so only those of
 * the first source count. @throws BackupError, or KeyspaceError if a snapshot is truncated or corrupt
 */
export async function* snapshotRdbPieces(
  sources: Iterable<SnapshotSource> | AsyncIterable<SnapshotSource>,
  conversion: RdbConversion,
): AsyncGenerator<Buffer> {
  const { target, onOmitted, onWritten } = conversion;
  const writer = new RdbFileWriter(conversion.facts, target);
  const headerSince = canRead(target, VALKEY_9) ? VALKEY_9.valkey! : 0;
  const stringSince = Math.max(OLDEST_SERVERS[target.server], headerSince);
  let libraries: readonly Library[] | undefined;
  const visitor: KeyVisitor = {
    onHeader(header) {
      if (libraries === undefined) conversion.onUsers?.(header.users);
      libraries ??= librariesOf(header, conversion);
    },
    onString(record) {
      onWritten?.("key", stringSince);
      writer.string(record);
    },
    onKey(key) {
      for (const kind of key.omittedParts) onOmitted({ kind, key });
      if (key.since === null) return onOmitted({ kind: "key", key });
      onWritten?.("key", Math.max(key.since, headerSince), key.type);
      return writer.key(key);
    },
  };
  for await (const { snapshot, readSegment } of sources) {
    for await (const _ of readStateKeys(snapshot, visitor, { ...conversion, readSegment })) {
      if (writer.isFull) yield writer.take();
    }
  }
  for (const { code } of libraries ?? []) {
    onWritten?.("library", Math.max(LIBRARY_READERS[target.server], headerSince));
    writer.library(code);
  }
  yield writer.end();
}

/**
 * Reports the libraries, search indexes and types of keys that the target cannot load, without converting anything. For
 * the newest version of a server, that is every whole key that `snapshotRdbPieces` omits.
 */
export async function findOmissions(
  snapshot: AsyncIterable<Buffer>,
  { target, onOmitted }: Pick<RdbConversion, "target" | "onOmitted">,
): Promise<void> {
  const visitor: KeyVisitor = {
    onHeader: (header) => void librariesOf(header, { target, onOmitted }),
    onString: () => undefined,
    onKey: (key) => onOmitted({ kind: "key", key }),
  };
  await Array.fromAsync(readStateKeys(snapshot, visitor, { target, onlyUnreadableTypes: true }));
}

/** Returns the libraries that the target loads, and reports the others and the search indexes. */
function librariesOf(
  { scripts, searchIndexes = [] }: StateHeader,
  { target, onOmitted }: Pick<RdbConversion, "target" | "onOmitted">,
): readonly Library[] {
  // The importer copies the search indexes with commands.
  if (target.isFerrite === true) return scripts?.libraries ?? [];
  for (let left = searchIndexes.length; left > 0; left--) onOmitted({ kind: "searchIndex" });
  return (scripts?.libraries ?? []).filter(({ code }) => {
    const loads = canRead(target, libraryReaders(Buffer.from(code).toString("latin1")));
    if (!loads) onOmitted({ kind: "library" });
    return loads;
  });
}
