/** What `ferrite standby promote` and the nodes exchange. Every receiver validates it with these schemas. */
import { z } from "zod";
import { MEMBERS_MAX } from "../../engine/membership/limits.ts";
import { addressSchema, nameSchema } from "../../engine/membership/member-writes.ts";
import { SHARDS_MAX } from "../../engine/shards/slot-map.ts";
import { genesisSchema } from "../transport/codec/hello.ts";
import type { Validated } from "../../platform/files/validated.ts";

const count = z.int().min(0);
const names = z.array(nameSchema).max(MEMBERS_MAX * SHARDS_MAX);
export type NamedAddress = Validated<typeof namedAddressSchema>;
export const namedAddressSchema = z.object({
  name: nameSchema,
  peerAddress: addressSchema,
});
const nodes = z.array(namedAddressSchema).max(MEMBERS_MAX);

/** The standby nodes of one Raft group. An unsharded cluster is shard 0. */
export type PlannedShard = Validated<typeof shardSchema>;
const shardSchema = z.object({
  id: count,
  /** The ID of the cluster that the nodes leave. */
  clusterId: z.uuid(),
  /** The name of the node whose data the new cluster starts with. */
  source: nameSchema,
  /** The future voters, including the source. */
  nodes,
});

export type PromotionPlan = Validated<typeof planSchema>;
export const planSchema = z.object({
  /** Random, and kept when the command is repeated. It is empty in an order of release 0.3.0. */
  id: z.string().default(""),
  region: z.string().min(1),
  /** The nodes that the operator has given up. */
  without: names.default([]),
  /** The first shard comes first. */
  shards: z.array(shardSchema).max(SHARDS_MAX),
});

/** What a promoted node reports about its promotion, for as long as it exists. */
export type Promoted = Validated<typeof promotedSchema>;
export const promotedSchema = z.object({
  id: z.string(),
  without: names,
  source: nameSchema,
  /** The cluster ID of the Raft group that it has left, followed by those of the shards that had no standby. */
  formerIds: z.array(z.uuid()).min(1).max(SHARDS_MAX),
});

export type NodeState = Validated<typeof stateSchema>;
export const stateSchema = z.object({
  name: nameSchema,
  peerAddress: addressSchema,
  region: z.string(),
  shardId: count,
  genesis: genesisSchema,
  /** The names of its group's voters. */
  voters: z.array(nameSchema),
  hasLeader: z.boolean(),
  /** Why it does not serve reads and writes, or null. */
  problem: z.string().nullable(),
  /** The term and the index of the last stored entry. */
  term: count,
  /** The time of the last applied entry, in Unix ms. */
  timeMs: z.number(),
  index: count,
  keys: count,
  /** It is loading a snapshot, or has lost entries to corruption. */
  isIncomplete: z.boolean(),
  /** What the node has lost when it was promoted as a source, if anything. It may name keys. */
  loss: z.string().optional(),
  /** The other learners of its group that are in its region, or whose region it does not know. */
  standbys: nodes,
  /** The standby nodes of its group in all regions, of which a promotion needs a majority. */
  electorate: names,
  /** The shards in its copy of the slot map, with the names of their members. */
  shards: z.array(z.object({ id: count, names })),
  isRepairing: z.boolean(),
  lostSlots: count,
  /** The promotion that it takes part in, or null. */
  plan: planSchema.nullable(),
  /** Null unless the node has left a cluster in a promotion. */
  promoted: promotedSchema.nullable(),
});

/** A plan is an order for its sources, and asks any other node for its vote. Every reply is the receiver's state. */
export type PromotionRequest = Validated<typeof requestSchema>;
export const requestSchema = z.object({
  plan: planSchema.nullable(),
  /** The sender's state, if it reports its promotion to a former member. */
  sender: stateSchema.optional(),
});

/** The states of all nodes that one node knows and can reach. Its own comes first. */
export type Survey = Validated<typeof surveySchema>;
export const surveySchema = z.object({
  states: z.array(stateSchema).min(1),
  /** The other nodes, with the reasons. */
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
