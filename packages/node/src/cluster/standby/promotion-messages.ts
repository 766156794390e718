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
  /** Random, and kept when the command is repeated. It is empty in an order of release 0.3.0. */
  readonly id: string;
  readonly region: string;
  /** The nodes that the operator has given up. */
  readonly without: readonly string[];
  /** The first shard comes first. */
  readonly shards: readonly PlannedShard[];
}

/** What a promoted node reports about its promotion, for as long as it exists. */
export interface Promoted extends Pick<PromotionPlan, "id" | "without"> {
  readonly source: string;
  /** The cluster ID of the Raft group that it has left, followed by those of the shards that had no standby. */
  readonly formerIds: readonly string[];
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
  /** The term and the index of the last stored entry. */
  readonly term: number;
  readonly index: number;
  /** The time of the last applied entry, in Unix ms. */
  readonly timeMs: number;
  readonly keys: number;
  /** It is loading a snapshot, or has lost entries to corruption. */
  readonly isIncomplete: boolean;
  /** What the node has lost when it was promoted as a source, if anything. It may name keys. */
  readonly loss?: string | undefined;
  /** The other learners of its group that are in its region, or whose region it does not know. */
  readonly standbys: readonly NamedAddress[];
  /** The standby nodes of its group in all regions, of which a promotion needs a majority. */
  readonly electorate: readonly string[];
  /** The shards in its copy of the slot map, with the names of their members. */
  readonly shards: readonly { readonly id: number; readonly names: readonly string[] }[];
  readonly isRepairing: boolean;
  readonly lostSlots: number;
  /** The promotion that it takes part in, or null. */
  readonly plan: PromotionPlan | null;
  /** Null unless the node has left a cluster in a promotion. */
  readonly promoted: Promoted | null;
}

/** The states of all nodes that one node knows and can reach. Its own comes first. */
export interface Survey {
  readonly states: readonly NodeState[];
  /** The other nodes, with the reasons. */
  readonly silent: readonly { readonly name: string; readonly reason: string }[];
}

/** A plan is an order for its sources, and asks any other node for its vote. Every reply is the receiver's state. */
export interface PromotionRequest {
  readonly plan: PromotionPlan | null;
  /** The sender's state, if it reports its promotion to a former member. */
  readonly sender?: NodeState | undefined;
}

const count = z.int().min(0);
const names = z.array(nameSchema).max(MEMBERS_MAX * SHARDS_MAX);
export const namedAddressSchema: z.ZodType<NamedAddress> = z.object({
  name: nameSchema,
  peerAddress: addressSchema,
});
const nodes = z.array(namedAddressSchema).max(MEMBERS_MAX);

export const planSchema: z.ZodType<PromotionPlan> = z.object({
  id: z.string().default(""),
  region: z.string().min(1),
  without: names.default([]),
  shards: z
    .array(z.object({ id: count, clusterId: z.uuid(), source: nameSchema, nodes }))
    .max(SHARDS_MAX),
});

export const promotedSchema: z.ZodType<Promoted> = z.object({
  id: z.string(),
  without: names,
  source: nameSchema,
  formerIds: z.array(z.uuid()).min(1).max(SHARDS_MAX),
});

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
  electorate: names,
  shards: z.array(z.object({ id: count, names })),
  isRepairing: z.boolean(),
  lostSlots: count,
  plan: planSchema.nullable(),
  promoted: promotedSchema.nullable(),
});

export const requestSchema: z.ZodType<PromotionRequest> = z.object({
  plan: planSchema.nullable(),
  sender: stateSchema.optional(),
});

export const surveySchema: z.ZodType<Survey> = z.object({
  states: z.array(stateSchema).min(1),
  silent: z.array(z.object({ name: nameSchema, reason: z.string() })),
});

/** The part of the plan that names this node. */
export function shardIn({ shards }: PromotionPlan, name: string): PlannedShard | undefined {
  return shards.find((shard) => shard.nodes.some((node) => node.name === name));
}

/** Whether the node holds an order to form a new cluster, or has formed it. */
export function isOrderedSource({ name, plan }: Pick<NodeState, "name" | "plan">): boolean {
  return plan?.shards.some(({ source }) => source === name) ?? false;
}

/** Returns the nodes that prevent a promotion: none if a majority is present, and otherwise each absent one that is not given up. */
export function missingVoters(
  electorate: readonly string[],
  present: readonly string[],
  without: readonly string[],
): readonly string[] {
  const absent = electorate.filter((name) => !present.includes(name));
  const hasMajority = 2 * absent.length < electorate.length;
  return hasMajority ? [] : absent.filter((name) => !without.includes(name));
}
