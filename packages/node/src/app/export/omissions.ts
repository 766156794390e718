/** What an RDB file lacks because its target cannot load it. */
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
