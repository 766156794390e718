/** The bodies of the requests between shards, and their validation. Each kind has one handler on the receiving node. */
import { z } from "zod";

import { AGREED_FIELDS, OPTIONAL_FIELDS } from "../../engine/commands/agreed-settings.ts";
import type { AgreedChange } from "../replica/metadata/replicated-settings.ts";
import type { UsersProposal } from "../../engine/state-machine/internal-writes.ts";
import type { SharedCommand } from "./shards-view.ts";
import type { ShardActor } from "../../engine/shards/shard-state.ts";
import { SHARED_COMMANDS } from "../../engine/commands/registry/request-slot.ts";
import { SHARD_NAMES_MAX, type GroupReport } from "../../engine/shards/map-changes.ts";
import { SHARDS_MAX, type ShardChange } from "../../engine/shards/slot-map.ts";
import { isSlotRanges } from "../../engine/shards/slots.ts";
import type {
  OfferedState,
  SharedParts,
  TargetWrite,
} from "../../engine/state-machine/shards/shard-writes.ts";

/**
 * Sent to the first shard (shard 0), which holds the state that all shards share: the slot map, users, function libraries, index
 * definitions and settings. It asks to accept the sender's Raft group as a shard, and to return the parts that the sender lacks.
 */
export interface SyncRequest extends KnownState {
  readonly group: GroupReport;
  /** Sent to a first shard at feature level 13 that is new to the group, before the group copies its state. */
  readonly offered?: OfferedState;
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
  /** The first shard's feature level, from level 13. */
  readonly level?: number;
}

/** To the first shard: change the shared state. */
export type SharedChange =
  | {
      readonly kind: "users";
      readonly actor: ShardActor;
      readonly proposal: UsersProposal;
    }
  /** The proposal has `alongWith`, from feature level 13. */
  | { readonly kind: "configure"; readonly actor: ShardActor; readonly proposal: UsersProposal }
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

type Guard<Value> = (value: unknown) => value is Value;

/** The schema is built at its first use, so that an unsharded node spends no memory on it. */
function guard<Value>(build: () => z.ZodType): Guard<Value> {
  let schema: z.ZodType | undefined;
  return (value): value is Value => (schema ??= build()).safeParse(value).success;
}

/** A union of objects, each with its name in `kind`. */
function ofKind(kinds: Readonly<Record<string, z.ZodRawShape>>): z.ZodType {
  return z.union(
    Object.entries(kinds).map(([kind, shape]) => z.object({ kind: z.literal(kind), ...shape })),
  );
}

const text = z.string();
const count = z.int().min(0);
const bytes = z.instanceof(Uint8Array);
const slots = z.custom(isSlotRanges);

const knownState = () =>
  z.object({
    known: z.object({ first: text, map: count, users: count, definitions: count }).nullable(),
    settingsRevision: z.int().optional(),
  });

export const isKnownState = guard<KnownState>(knownState);

export const isSyncRequest = guard<SyncRequest>(() => {
  const shardId = count.lt(SHARDS_MAX);
  const addresses = { peerAddress: text, clientAddress: text, tlsAddress: text.optional() };
  const shard = z.object({ id: shardId, names: text.array().max(SHARD_NAMES_MAX) });
  const owned = z.object({ slots, epoch: count });
  const claims = { repairId: text, isRestored: z.boolean(), owned, copies: owned.array().max(2) };
  const status = z.object({
    level: count,
    isRestored: z.boolean(),
    known: z.object({ nextMoveId: count, shards: shard.array().max(SHARDS_MAX) }).nullable(),
    claims: z.object(claims).nullable(),
  });
  const group = z.object({
    id: shardId.min(1),
    clusterId: text,
    members: z.array(z.object({ id: text, name: text, ...addresses })).max(SHARD_NAMES_MAX),
    membersIndex: count,
    lineage: text.nullable(),
    owned: slots,
    status: status.optional(),
  });
  const offered = z.object({
    first: text,
    revisions: z.object({ users: count, definitions: count, settings: z.int() }),
    users: z.object({ revision: count, nextId: count, users: z.tuple([count, text]).array() }),
    libraries: z.unknown().array(),
    sharedSettings: text.array(),
    settings: z.tuple([text, text]).array(),
  });
  return knownState().extend({ group, offered: offered.optional() });
});

export const isSharedChange = guard<SharedChange>(() => {
  const byteString = text.refine((value) => !/[\u0100-\uffff]/.test(value));
  const words = byteString.array();
  const actor = z.object({ userId: count.lt(2 ** 32), aclRevision: count });
  const setting = z.tuple([z.enum([...AGREED_FIELDS, ...OPTIONAL_FIELDS])], text);
  const proposal = ofKind({
    set: { name: byteString, rules: words },
    delete: { names: words },
    replace: { lines: words },
    seed: { lines: words },
    policy: { policy: byteString, known: words },
  });
  const command = z.object({ name: z.enum([...SHARED_COMMANDS]), arguments: bytes.array() });
  const change = ofKind({
    add: { id: z.number(), names: text.array() },
    rebalance: {},
    move: { slots, to: count },
    remove: { id: z.number() },
    cancel: {},
    repair: { revision: count },
  });
  return ofKind({
    users: { actor, proposal },
    configure: { actor, proposal: proposal.and(z.object({ alongWith: words.array() })) },
    command: { actor, command },
    settings: { actor, changes: setting.array() },
    map: { actor, change },
    ended: { moveId: count, failure: text.nullable() },
  });
});

export const isTargetWrite = guard<TargetWrite>(() => {
  const attempt = { moveId: count, attempt: count };
  const moment = { timeMs: z.number(), changeCount: count };
  const frozen = z.object({ epoch: count, ...moment }).optional();
  return ofKind({
    open: { ...attempt, slots, featureLevel: count },
    import: { ...attempt, batch: count, keys: bytes, checksum: text.nullable(), frozen },
    own: { ...attempt, ...moment },
  });
});
