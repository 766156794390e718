/** What `ferrite standby promote` and the nodes exchange. Every receiver validates it with these schemas. */
import { z } from "zod";
import { MEMBERS_MAX } from "../../engine/membership/limits.ts";
import { addressSchema, nameSchema } from "../../engine/membership/member-schema.ts";
import type { Genesis } from "../../engine/membership/member.ts";
import { SHARDS_MAX } from "../../engine/shards/slot-map.ts";
import { genesisSchema } from "../transport/codec/hello.ts";

export interface NamedAddress {
  readonly name: string;
  readonly peerAddress: string;
}

/** The standby nodes of one Raft group. An unsharded cluster is shard 0. */
export interface PlannedShard {
  readonly id: number;
  /** The ID of the cluster that the nodes leave. */
  readonly clusterId: string;
  /** The name of the node whose data the new cluster starts with. */
  readonly source: string;
  /** The future voters, including the source. */
  readonly nodes: readonly NamedAddress[];
}

export interface PromotionPlan {
  readonly region: string;
  readonly shards: readonly PlannedShard[];
}

export interface NodeState {
  readonly name: string;
  readonly peerAddress: string;
  readonly region: string;
  readonly shardId: number;
  readonly genesis: Genesis;
  /** The names of its group's voters. */
  readonly voters: readonly string[];
  readonly hasLeader: boolean;
  /** Why it does not serve reads and writes, or null. */
  readonly problem: string | null;
  /** The term and the time (Unix ms) of the last applied entry, and the index of the last stored one. */
  readonly term: number;
  readonly timeMs: number;
  readonly index: number;
  readonly keys: number;
  /** It is loading a snapshot, or has lost entries to corruption. */
  readonly isIncomplete: boolean;
  /** What the node has lost when it was promoted as a source, if anything. It may name keys. */
  readonly loss?: string | undefined;
  /** The other learners of its group that are in its region, or whose region it does not know. */
  readonly standbys: readonly NamedAddress[];
  /** The shards in its copy of the slot map. */
  readonly shardIds: readonly number[];
  readonly isRepairing: boolean;
  readonly lostSlots: number;
  /** The promotion that it takes part in, or null. */
  readonly plan: PromotionPlan | null;
}

/** The states of all nodes that one node knows and can reach. Its own comes first. */
export interface Survey {
  readonly states: readonly NodeState[];
  /** The other nodes, with the reasons. */
  readonly silent: readonly { readonly name: string; readonly reason: string }[];
}

/** With a plan, it is an order. Without one, it only asks for the state. */
export interface PromotionRequest {
  readonly plan: PromotionPlan | null;
}

const count = z.int().min(0);
const nodes = z.array(z.object({ name: nameSchema, peerAddress: addressSchema })).max(MEMBERS_MAX);

export const planSchema: z.ZodType<PromotionPlan> = z.object({
  region: z.string().min(1),
  shards: z
    .array(z.object({ id: count, clusterId: z.uuid(), source: nameSchema, nodes }))
    .max(SHARDS_MAX),
});

export const requestSchema: z.ZodType<PromotionRequest> = z.object({ plan: planSchema.nullable() });

export const stateSchema: z.ZodType<NodeState> = z.object({
  name: nameSchema,
  peerAddress: addressSchema,
  region: z.string(),
  shardId: count,
  genesis: genesisSchema,
  voters: z.array(nameSchema),
  hasLeader: z.boolean(),
  problem: z.string().nullable(),
  term: count,
  timeMs: z.number(),
  index: count,
  keys: count,
  isIncomplete: z.boolean(),
  loss: z.string().optional(),
  standbys: nodes,
  shardIds: z.array(count),
  isRepairing: z.boolean(),
  lostSlots: count,
  plan: planSchema.nullable(),
});

export const surveySchema: z.ZodType<Survey> = z.object({
  states: z.array(stateSchema).min(1),
  silent: z.array(z.object({ name: nameSchema, reason: z.string() })),
});

/** The part of the plan that names this node. */
export function shardIn({ shards }: PromotionPlan, name: string): PlannedShard | undefined {
  return shards.find((shard) => shard.nodes.some((node) => node.name === name));
}
