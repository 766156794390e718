/** The internal writes of a sharded cluster. Each is one MessagePack value; the names of kinds and fields are stored in logs. */
import type { UserTableRecord } from "@ferrite/acl";
import { decodeMessagePack, encodeMessagePack } from "@ferrite/storage";
import type { SearchIndexesRecord } from "../../commands/search-indexes.ts";
import type { GroupReport } from "../../shards/map-changes.ts";
import type { MoveAttempt, StateRevisions } from "../../shards/shard-state.ts";
import type { ShardChange, SlotMap } from "../../shards/slot-map.ts";
import type { SlotRanges } from "../../shards/slots.ts";
import { encodeInternalWrite, InternalWrite } from "../internal-writes.ts";
import type { LibraryRecord } from "../scripts/libraries.ts";
import { hasShardRepair } from "../../replay/level-rules.ts";

/**
 * The state that the first shard, which coordinates the cluster, copies to the other shards. A part is absent if the
 * receiver has it already.
 */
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

/**
 * Changes of the slot map, in the first shard's log. A group is the Raft group of one shard. The kind `first` turns
 * sharding on if it is off.
 */
export type MapWrite =
  | { readonly kind: "first"; readonly first: GroupReport }
  | { readonly kind: "change"; readonly first: GroupReport; readonly change: ShardChange }
  | { readonly kind: "group"; readonly group: GroupReport; readonly isInvited: boolean }
  | { readonly kind: "declare"; readonly count: number }
  /** Every shard is at feature level 12. `keepsServe`: the proposer's configuration has `acl-isolated-shards serve`. */
  | { readonly kind: "upgrade"; readonly keepsServe: boolean }
  /** See `withoutEmptyParticipants`. */
  | { readonly kind: "skipEmpty" }
  | { readonly kind: "ended"; readonly moveId: number; readonly failure: string | null };

/** In another shard's log: stores a copy of the first shard's `SharedParts`. */
export interface CopyWrite {
  readonly kind: "copy";
  readonly id: number;
  readonly clusterId: string;
  /**
   * The first shard's cluster ID as the proposer knew it (null: none), and as the first shard reported it with these
   * parts.
   */
  readonly knownFirst: string | null;
  readonly first: string;
  readonly parts: SharedParts;
  /** From feature level 13: what this group has offered to a new first shard. The copy must not replace anything newer. */
  readonly offered?: StateRevisions;
}

/** A further shard's copy of the shared state, which may be newer than the backup of a restored first shard. */
export interface OfferedState {
  /** The cluster ID of the first shard that it was copied from. */
  readonly first: string;
  readonly revisions: StateRevisions;
  readonly users: UserTableRecord;
  readonly libraries: readonly LibraryRecord[];
  readonly searchIndexes: SearchIndexesRecord | null;
  /** See `SlotMap.sharedSettings`. */
  readonly sharedSettings: readonly string[];
  readonly settings: readonly (readonly [name: string, value: string])[];
}

/** In the log of a restored first shard, from feature level 13. */
interface InheritWrite {
  readonly kind: "inherit";
  readonly offered: OfferedState;
}

/**
 * These decide whether a shard serves clients while it cannot reach the first shard. They exist from feature level 11
 * on.
 */
export type IsolationWrite =
  /** In the first shard's log: this group has copied these revisions of the settings and the map. */
  | {
      readonly kind: "confirmRule";
      readonly clusterId: string;
      readonly revision: number;
      readonly mapRevision?: number;
    }
  /** In another shard's log: the first shard has excluded it, or has admitted it after the exclusion at `excludedIndex`. */
  | { readonly kind: "exclude" }
  | { readonly kind: "readmit"; readonly excludedIndex: number };

/** In the log of the source shard of a move (a slot migration). */
export type SourceWrite =
  | { readonly kind: "begin"; readonly moveId: number }
  | { readonly kind: "freeze" | "abort"; readonly attempt: number }
  | { readonly kind: "give"; readonly attempt: number; readonly keyCount: number }
  | { readonly kind: "fail"; readonly moveId: number; readonly failure: string };

/** In the log of the target shard of a move. */
export type TargetWrite = MoveAttempt &
  (
    | { readonly kind: "open"; readonly slots: SlotRanges; readonly featureLevel: number }
    /** `checksum` covers all batches and is sent with the last one. Batches are numbered from 1. */
    | {
        readonly kind: "import";
        readonly batch: number;
        readonly keys: Uint8Array;
        readonly checksum: string | null;
        /**
         * Sent with the last batch, from feature level 11 on, so that the target can take over the slots even if the
         * source is lost.
         */
        readonly frozen?: FrozenSource;
      }
    | { readonly kind: "own"; readonly timeMs: number; readonly changeCount: number }
  );

/** The source's ownership epoch, time and number of key changes, after it has frozen the slots against writes. */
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

/**
 * Deletes keys of slots that this shard does not own. The last write of a cleanup has the cleanup's index in
 * `endsCleanup`.
 */
export interface PurgeWrite {
  readonly kind: "purge";
  readonly keys: readonly string[];
  readonly endsCleanup: number | null;
}

export type ShardWrite =
  | MapWrite
  | CopyWrite
  | InheritWrite
  | IsolationWrite
  | SourceWrite
  | TargetWrite
  | LoneTargetWrite
  | PurgeWrite;

/**
 * Drops `status` below feature level 11, because members of release 0.2.0 ignore it and all members must compute the
 * same slot map.
 */
export function reportAtLevel(group: GroupReport, level: number): GroupReport {
  const { status: _status, ...basic } = group;
  return hasShardRepair(level) ? group : basic;
}

export function encodeShardWrite(write: ShardWrite): Buffer {
  // These have their own name, because only they can change which users a node accepts.
  const name =
    write.kind === "copy" || write.kind === "inherit" || write.kind === "exclude"
      ? InternalWrite.CopyShared
      : InternalWrite.Shard;
  return encodeInternalWrite(name, [encodeMessagePack(write).toString("latin1")]);
}

/** @throws Error if the word is not MessagePack */
export function decodeShardWrite(word: string): ShardWrite {
  return decodeMessagePack(Buffer.from(word, "latin1")) as ShardWrite;
}
