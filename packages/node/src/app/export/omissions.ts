/** Decides and reports what an RDB file lacks because its target cannot load it. */
import {
  DATABASES,
  ENCODING_EXPIRING,
  KeyspaceSnapshotReader,
  TYPE_MASK,
  ValueType,
  type SnapshotRecord,
} from "@ferrite/storage";
import type { ValuePart, ValueTypeSpec } from "../../engine/commands/value-type-spec.ts";
import { VALUE_TYPES } from "../../engine/commands/value-types.ts";
import {
  canRead,
  libraryReaders,
  REDIS_8_12,
  type RdbTarget,
} from "../../engine/rdb/file-writer.ts";
import { ShardState } from "../../engine/shards/shard-state.ts";
import type { StateHeader } from "../../engine/state-machine/snapshot-format.ts";
import { counted } from "./lost-values.ts";
import { readRecords } from "./state-head.ts";

export interface Omission {
  /** With a `ValuePart` or a "blessing", the file has the rest of the key. */
  readonly kind: "key" | ValuePart | "blessing" | "library" | "searchIndex";
  /** Absent for a library or a search index. `type` is the reply of TYPE. */
  readonly key?:
    | { readonly database: number; readonly name: Buffer; readonly type: string }
    | undefined;
}

type OtherKind = Exclude<Omission["kind"], "key">;

const TEXTS: Readonly<Record<OtherKind, (count: number) => string>> = {
  idempotentIds: (count) => `the idempotent IDs of ${counted(count, "stream", "streams")}`,
  releasedEntries: (count) =>
    `the XNACK state of ${counted(count, "stream", "streams")} (released entries are pending for the consumer "")`,
  memberExpiry: (count) => `the expiry of the members of ${counted(count, "set", "sets")}`,
  blessing: (count) => `the protection of ${counted(count, "key", "keys")} from eviction (BLESS)`,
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

/** Whether the target reads any form of the type. */
export function hasForm(type: ValueTypeSpec, target: RdbTarget): boolean {
  if (target.isFerrite === true) return true;
  if (target.lacksJson === true && type === VALUE_TYPES[ValueType.Json]) return false;
  return Object.values(type.rdb?.forms ?? {}).some((readers) => canRead(target, readers));
}

/**
 * Reports the libraries, search indexes and types of keys that the target cannot load, without converting anything. For
 * the newest version of a server, that is every whole key that a conversion omits.
 */
export async function findOmissions(
  snapshot: AsyncIterable<Buffer>,
  target: RdbTarget,
  onOmitted: (omission: Omission) => void,
): Promise<void> {
  const slots = new ShardState();
  const lacking = new Set(Object.values(VALUE_TYPES).filter((type) => !hasForm(type, target)));
  const isOlder = !canRead(target, REDIS_8_12);
  const onRecord = (record: SnapshotRecord): true => {
    const { isPage, typeByte, database, buffer, keyStart, keyEnd } = record;
    const type = VALUE_TYPES[(typeByte & TYPE_MASK) as ValueType];
    const losesExpiry = isOlder && typeByte === ((ENCODING_EXPIRING << 4) | ValueType.Set);
    if (isPage || !(lacking.has(type) || losesExpiry) || database >= DATABASES) return true;
    if (slots.hides(buffer, keyStart, keyEnd)) return true;
    const name = Buffer.from(buffer.subarray(keyStart, keyEnd));
    onOmitted({
      kind: losesExpiry ? "memberExpiry" : "key",
      key: { database, name, type: type.name },
    });
    return true;
  };
  await readRecords(snapshot, new KeyspaceSnapshotReader({ onRecord }), (header) => {
    slots.restore(header.shard ?? null);
    librariesOf(header, target, onOmitted);
    for (let left = isOlder ? (header.blessedKeys ?? 0) : 0; left > 0; left--)
      onOmitted({ kind: "blessing" });
  });
}

/** Returns the code of the libraries that the target loads, and reports the others and the search indexes. */
export function librariesOf(
  { scripts, searchIndexes = [] }: StateHeader,
  target: RdbTarget,
  onOmitted: (omission: Omission) => void,
): readonly Uint8Array[] {
  const codes = (scripts?.libraries ?? []).map(({ code }) => code);
  // The importer copies the search indexes with commands.
  if (target.isFerrite === true) return codes;
  for (let left = searchIndexes.length; left > 0; left--) onOmitted({ kind: "searchIndex" });
  return codes.filter((code) => {
    const loads = canRead(target, libraryReaders(Buffer.from(code).toString("latin1")));
    if (!loads) onOmitted({ kind: "library" });
    return loads;
  });
}
