/** The internal writes of a sharded cluster. Each is one MessagePack value; the names of kinds and fields are stored in logs. */
import type { UserTableRecord } from "@ferrite/acl";
import { decodeMessagePack, encodeMessagePack } from "@ferrite/storage";
import type { SearchIndexesRecord } from "../../commands/search-indexes.ts";
import { SHARD_REPAIR_LEVEL } from "../../feature-level.ts";
import type { GroupReport } from "../../shards/map-changes.ts";
import type { MoveAttempt } from "../../shards/shard-state.ts";
import type { ShardChange, SlotMap } from "../../shards/slot-map.ts";
import type { SlotRanges } from "../../shards/slots.ts";
import { encodeInternalWrite, InternalWrite } from "../internal-writes.ts";
import type { LibraryRecord } from "../scripts/libraries.ts";

/** What the first shard shares with the others. A part is absent if the receiver has it already. */
export interface SharedParts {
  readonly map?: SlotMap;
  readonly users?: UserTableRecord;
  readonly definitions?: {
    readonly revision: number;
    readonly libraries: readonly LibraryRecord[];
    readonly searchIndexes: SearchIndexesRecord | null;
  };
  /** Only for a group at feature level 11 or above. The words are names and values in turn. */
  readonly settings?: { readonly revision: number; readonly words: readonly string[] };
}

/** In the first shard's log. `first` turns sharding on if it is off. */
export type MapWrite =
  | { readonly kind: "first"; readonly first: GroupReport }
  | { readonly kind: "change"; readonly first: GroupReport; readonly change: ShardChange }
  | { readonly kind: "group"; readonly group: GroupReport; readonly isInvited: boolean }
  | { readonly kind: "declare"; readonly count: number }
  /** See `withoutEmptyParticipants`. */
  | { readonly kind: "skipEmpty" }
  | { readonly kind: "ended"; readonly moveId: number; readonly failure: string | null };

/** In another shard's log. */
export interface CopyWrite {
  readonly kind: "copy";
  readonly id: number;
  readonly clusterId: string;
  /** The cluster IDs of the first shard that the proposer knew (null: none), and of the one that answered it. */
  readonly knownFirst: string | null;
  readonly first: string;
  readonly parts: SharedParts;
}

/** Whether a group serves without the first shard. These exist from feature level 11 on. */
export type IsolationWrite =
  /** In the first shard's log: this group has copied this revision of the settings. */
  | { readonly kind: "confirmRule"; readonly clusterId: string; readonly revision: number }
  /** In another shard's log: the first shard has excluded it, or has admitted it after the exclusion at `excludedIndex`. */
  | { readonly kind: "exclude" }
  | { readonly kind: "readmit"; readonly excludedIndex: number };

/** In the log of a move's source. */
export type SourceWrite =
  | { readonly kind: "begin"; readonly moveId: number }
  | { readonly kind: "freeze" | "abort"; readonly attempt: number }
  | { readonly kind: "give"; readonly attempt: number; readonly keyCount: number }
  | { readonly kind: "fail"; readonly moveId: number; readonly failure: string };

/** In the log of its target. */
export type TargetWrite = MoveAttempt &
  (
    | { readonly kind: "open"; readonly slots: SlotRanges; readonly featureLevel: number }
    /** `checksum` covers all batches and is sent with the last one. Batches are numbered from 1. */
    | {
        readonly kind: "import";
        readonly batch: number;
        readonly keys: Uint8Array;
        readonly checksum: string | null;
        /** With the last batch, from feature level 11 on. A repair can then give the target the slots without the source. */
        readonly frozen?: FrozenSource;
      }
    | { readonly kind: "own"; readonly timeMs: number; readonly changeCount: number }
  );

/** The source's epoch, time and number of key changes after it has frozen the slots. */
export interface FrozenSource {
  readonly epoch: number;
  readonly timeMs: number;
  readonly changeCount: number;
}

/** A target acts without its source: it declines a move that is being cancelled, or adopts lost slots. */
export interface LoneTargetWrite {
  readonly kind: "decline" | "adopt";
  readonly moveId: number;
}

/** Deletes hidden keys. The last write of a cleanup names it. */
export interface PurgeWrite {
  readonly kind: "purge";
  readonly keys: readonly string[];
  readonly endsCleanup: number | null;
}

export type ShardWrite =
  | MapWrite
  | CopyWrite
  | IsolationWrite
  | SourceWrite
  | TargetWrite
  | LoneTargetWrite
  | PurgeWrite;

/** Below feature level 11, the first shard must treat a report as its members of release 0.2.0 do. */
export function reportAtLevel(group: GroupReport, level: number): GroupReport {
  const { status: _status, ...basic } = group;
  return level >= SHARD_REPAIR_LEVEL ? group : basic;
}

export function encodeShardWrite(write: ShardWrite): Buffer {
  // These have their own name, because only they can change which users a node accepts.
  const name =
    write.kind === "copy" || write.kind === "exclude"
      ? InternalWrite.CopyShared
      : InternalWrite.Shard;
  return encodeInternalWrite(name, [encodeMessagePack(write).toString("latin1")]);
}

/** @throws Error if the word is not MessagePack */
export function decodeShardWrite(word: string): ShardWrite {
  return decodeMessagePack(Buffer.from(word, "latin1")) as ShardWrite;
}
