/** The bodies of the requests between shards, and their validation. Each kind has one handler on the receiving node. */
import { AGREED_FIELDS, OPTIONAL_FIELDS } from "../../engine/commands/agreed-settings.ts";
import type { AgreedChange } from "../replica/metadata/replicated-settings.ts";
import type { UsersProposal } from "../../engine/state-machine/internal-writes.ts";
import type { SharedCommand } from "./shards-view.ts";
import type { ShardActor } from "../../engine/shards/shard-state.ts";
import { SHARED_COMMANDS } from "../../engine/commands/registry/request-slot.ts";
import { SHARD_NAMES_MAX, type GroupReport } from "../../engine/shards/map-changes.ts";
import { SHARDS_MAX, type ShardChange } from "../../engine/shards/slot-map.ts";
import { isSlotRanges } from "../../engine/shards/slots.ts";
import type { SharedParts, TargetWrite } from "../../engine/state-machine/shards/shard-writes.ts";

/**
 * Sent to the first shard (shard 0), which holds the state that all shards share: the slot map, users, function libraries, index
 * definitions and settings. It asks to accept the sender's Raft group as a shard, and to return the parts that the sender lacks.
 */
export interface SyncRequest extends KnownState {
  readonly group: GroupReport;
}

export interface KnownState {
  /**
   * The revisions of the shared state that the sender has, and the cluster ID (`first`) of the first shard that they were copied from. Null
   * asks for everything.
   */
  readonly known: {
    readonly first: string;
    readonly map: number;
    readonly users: number;
    readonly definitions: number;
  } | null;
  /** The revision of the shared settings that the group has, or -1. A group below feature level 11 leaves it out and gets none. */
  readonly settingsRevision?: number;
}

export interface SyncReply {
  readonly first: string;
  readonly parts: SharedParts;
  /** The first shard is not in contact with a majority of the shards, so its reply does not let the receiver serve. */
  readonly isMinority?: boolean;
}

/** To the first shard: change the shared state. */
export type SharedChange =
  | { readonly kind: "users"; readonly actor: ShardActor; readonly proposal: UsersProposal }
  | { readonly kind: "command"; readonly actor: ShardActor; readonly command: SharedCommand }
  | {
      readonly kind: "settings";
      readonly actor: ShardActor;
      readonly changes: readonly AgreedChange[];
    }
  | { readonly kind: "map"; readonly actor: ShardActor; readonly change: ShardChange }
  | { readonly kind: "ended"; readonly moveId: number; readonly failure: string | null };

export type SharedOutcome =
  | { readonly ok: true; readonly count: number; readonly text: string | null }
  /** `count` is present if a change of users is committed, and the only error is that some shards lack it. */
  | { readonly ok: false; readonly errorText: string; readonly count?: number };

/** The reply to a `TargetWrite`. */
export interface StepReply {
  readonly count: number;
  readonly nowMs: number;
}

export const Request = {
  /** `SharedChange` */
  Change: "change",
  /** From the first shard, without a body: fetch the shared state, and reply when your members have it. */
  Settle: "settle",
  /** `KnownState`, to any shard: confirm that the sender is a shard, and return a `SyncReply` with the parts that it lacks. */
  Vote: "vote",
  /** `TargetWrite` */
  Step: "step",
} as const;

/** The prefix of the first shard's refusal if the group must stop serving, because it was removed or replaced. */
export const EXCLUDED = "EXCLUDED ";

export const MALFORMED = "ERR the request of another shard is malformed";

type Check = (value: unknown) => boolean;

const isText: Check = (value) => typeof value === "string";
const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
const isBytes: Check = (value) => value instanceof Uint8Array;
const isByteString: Check = (value) => typeof value === "string" && !/[\u0100-\uffff]/.test(value);

const orNull =
  (check: Check): Check =>
  (value) =>
    value === null || check(value);

const listOf =
  (check: Check, lengthMax = Infinity): Check =>
  (value) =>
    Array.isArray(value) && value.length <= lengthMax && value.every((element) => check(element));

const withFields =
  (checks: Readonly<Record<string, Check>>): Check =>
  (value) =>
    typeof value === "object" &&
    value !== null &&
    Object.entries(checks).every(([name, check]) =>
      check((value as Record<string, unknown>)[name]),
    );

const ofKind =
  (kinds: Readonly<Record<string, Readonly<Record<string, Check>>>>): Check =>
  (value) =>
    Object.entries(kinds).some(([kind, checks]) =>
      withFields({ kind: (it) => it === kind, ...checks })(value),
    );

const words = listOf(isByteString);
const actor = withFields({
  userId: (id) => isCount(id) && (id as number) < 2 ** 32,
  aclRevision: isCount,
});
const member = withFields({
  id: isText,
  name: isText,
  peerAddress: isText,
  clientAddress: isText,
  tlsAddress: (address) => address === undefined || isText(address),
});
const isSharedSetting: Check = (change) =>
  listOf(isText)(change) &&
  [...AGREED_FIELDS, ...OPTIONAL_FIELDS].some((field) => field === (change as string[])[0]);
const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value);
const isFlag: Check = (value) => typeof value === "boolean";
const isShardId: Check = (id) => isCount(id) && (id as number) < SHARDS_MAX;
const slotData = withFields({ slots: isSlotRanges, epoch: isCount });
const groupStatus = withFields({
  level: isCount,
  isRestored: isFlag,
  known: orNull(
    withFields({
      nextMoveId: isCount,
      shards: listOf(
        withFields({ id: isShardId, names: listOf(isText, SHARD_NAMES_MAX) }),
        SHARDS_MAX,
      ),
    }),
  ),
  claims: orNull(
    withFields({
      repairId: isText,
      isRestored: isFlag,
      owned: slotData,
      copies: listOf(slotData, 2),
    }),
  ),
});
const attempt = { moveId: isCount, attempt: isCount };

const knownState = {
  known: orNull(withFields({ first: isText, map: isCount, users: isCount, definitions: isCount })),
  settingsRevision: optional(Number.isSafeInteger),
};

export const isKnownState = withFields(knownState) as (value: unknown) => value is KnownState;

export const isSyncRequest = withFields({
  group: withFields({
    id: (id) => isShardId(id) && id !== 0,
    clusterId: isText,
    members: listOf(member, SHARD_NAMES_MAX),
    membersIndex: isCount,
    lineage: orNull(isText),
    owned: isSlotRanges,
    status: optional(groupStatus),
  }),
  ...knownState,
}) as (value: unknown) => value is SyncRequest;

export const isSharedChange = ofKind({
  users: {
    actor,
    proposal: ofKind({
      set: { name: isByteString, rules: words },
      delete: { names: words },
      replace: { lines: words },
      seed: { lines: words },
      policy: { policy: isByteString, known: words },
    }),
  },
  command: {
    actor,
    command: withFields({
      name: (name) => SHARED_COMMANDS.has(name as string),
      arguments: listOf(isBytes),
    }),
  },
  settings: { actor, changes: listOf(isSharedSetting) },
  map: {
    actor,
    change: ofKind({
      add: { id: Number.isFinite, names: listOf(isText) },
      rebalance: {},
      move: { slots: isSlotRanges, to: isCount },
      remove: { id: Number.isFinite },
      cancel: {},
      repair: { revision: isCount },
    }),
  },
  ended: { moveId: isCount, failure: orNull(isText) },
}) as (value: unknown) => value is SharedChange;

export const isTargetWrite = ofKind({
  open: { ...attempt, slots: isSlotRanges, featureLevel: isCount },
  import: {
    ...attempt,
    batch: isCount,
    keys: isBytes,
    checksum: orNull(isText),
    frozen: optional(withFields({ epoch: isCount, timeMs: Number.isFinite, changeCount: isCount })),
  },
  own: { ...attempt, timeMs: Number.isFinite, changeCount: isCount },
}) as (value: unknown) => value is TargetWrite;
