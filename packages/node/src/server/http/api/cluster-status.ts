/** The route that describes this node, its shard's members and the other shards. */
import { z } from "zod";
import { memoryProblem } from "../../commands/ferrite/status.ts";
import type { GossipRow } from "../../../cluster/replica/members/gossip-view.ts";
import type { LivenessView } from "../../../cluster/replica/members/liveness-view.ts";
import type { MemberView } from "../../../cluster/replica/replica-view.ts";
import type { HttpNode } from "./http-node.ts";
import { route, type HttpRoute } from "./route.ts";
import type { ShardsView } from "../../../cluster/shards/shards-view.ts";
import { countSlots, formatSlots } from "../../../engine/shards/slots.ts";

const SLOTS = z.string().describe("Slot ranges, such as `0-99 120`.");

const SHARDS_STATUS = z.object({
  shard_id: z.int().describe("This node's shard, which the rest of the status describes."),
  shards: z.array(
    z.object({
      id: z.int(),
      slots: SLOTS,
      slot_count: z.int(),
      leader_name: z.string().nullable().describe("Null if this node knows of no leader."),
      members: z.array(
        z.object({
          name: z.string(),
          is_up: z.boolean(),
          client_address: z.string(),
          http_address: z.string().nullable(),
        }),
      ),
    }),
  ),
  move: z
    .object({
      from: z.int(),
      to: z.int(),
      slots: SLOTS,
      slots_left: z.int().describe("Slots of this move and of those that wait for it."),
      slots_planned: z.int(),
    })
    .nullable()
    .describe("The running move."),
  move_failure: z.string().nullable().describe("Why the latest moves stopped early."),
});

/** Null in an unsharded cluster. */
function shardsStatus(view: ShardsView): z.infer<typeof SHARDS_STATUS> | null {
  const { record } = view.slots;
  if (record === null) return null;
  const { shards, moves, plannedSlots, failure } = record.map;
  const running = moves.at(0);
  return {
    shard_id: record.id,
    shards: shards.map(({ id, slots }) => {
      const { isInContact, nodes } = view.statusOf(id);
      return {
        id,
        slots: formatSlots(slots),
        slot_count: countSlots(slots),
        leader_name: isInContact ? (nodes.at(0)?.name ?? null) : null,
        members: nodes.map(({ name, isUp, clientAddress, httpAddress }) => ({
          name,
          is_up: isUp,
          client_address: clientAddress,
          http_address: httpAddress,
        })),
      };
    }),
    move:
      running === undefined
        ? null
        : {
            from: running.from,
            to: running.to,
            slots: formatSlots(running.slots),
            slots_left: countSlots(moves.flatMap(({ slots }) => slots)),
            slots_planned: plannedSlots,
          },
    move_failure: failure,
  };
}

const HEALTH = z.object({
  status: z.enum(["alive", "suspected", "dead"]),
  phi: z
    .number()
    .describe(
      "Suspicion level of the phi accrual failure detector: 8 means a chance of one in 10^8 that " +
        "a live member is silent this long. 0 while the member responds.",
    ),
});

const MEMBER = z.object({
  id: z.string(),
  name: z.string(),
  role: z.enum(["leader", "follower", "learner"]),
  connected: z.boolean().describe("Whether this node is connected to the member."),
  match_index: z
    .int()
    .nullable()
    .describe("Highest log index replicated to the member. Only the leader reports it."),
  peer_address: z.string(),
  client_address: z.string(),
  http_address: z
    .string()
    .nullable()
    .describe("Null if the member has no HTTP address, has not reported one, or is this node."),
  clients: z
    .int()
    .nullable()
    .describe(
      "Connected clients, as last reported by the member; null if there is no current report.",
    ),
  operations_per_second: z
    .number()
    .nullable()
    .describe("Command rate, as last reported by the member; null if there is no current report."),
});

const STATUS = z.object({
  mode: z.enum(["single", "clustered"]),
  self_node_id: z.string(),
  gossip_addr: z.string().optional().describe("This node's gossip address."),
  nodes: z.array(z.string()).describe("IDs of all members."),
  node_count: z.int(),
  peer_health: z
    .record(z.string(), HEALTH)
    .optional()
    .describe("Health of the other members, by ID."),
  dead_nodes: z.array(z.string()).optional(),
  read_repair_enabled: z
    .boolean()
    .describe("True in ferrocache's format and false otherwise. Every member stores all data."),
  name: z.string(),
  cluster_id: z.string(),
  version: z.string(),
  feature_level: z.int(),
  role: z.enum(["leader", "follower", "candidate", "preCandidate", "learner"]),
  term: z.int(),
  leader_id: z.string().nullable(),
  leader_name: z.string().nullable(),
  write_refusal: z.string().nullable().describe("The error that a write would currently return."),
  memory_refusal: z.string().nullable().describe("Why writes that need memory fail."),
  not_ready: z.string().nullable().describe("The reason why this node is not ready for clients."),
  commit_index: z.int(),
  applied_index: z.int(),
  snapshot_index: z.int(),
  members: z.array(MEMBER),
  sharding: SHARDS_STATUS.optional().describe("Only in a sharded cluster."),
});

export const clusterStatusRoute: HttpRoute = route({
  method: "GET",
  path: "/cluster/status",
  summary: "Get the status of this node and its view of the cluster",
  description: "The information that `ferrite status` and FERRITE.STATUS show for this node.",
  scopes: ["read", "admin"],
  command: "ferrite.status",
  query: z.object({
    ferrocache: z
      .enum(["true", "false"])
      .optional()
      .describe("Selects ferrocache's format, which `semantic-cache-port` always uses."),
  }),
  answer: STATUS,
  run: ({ node, query }) => clusterStatus(node, query.ferrocache === "true"),
});

function clusterStatus(node: HttpNode, isFerrocache: boolean): z.infer<typeof STATUS> {
  const { replica, ferriteVersion } = node.server;
  const members = replica.members();
  const others = members.filter(({ isSelf }) => !isSelf);
  const health = others.map((member) => [member.id, healthOf(member, replica.liveness)] as const);
  const dead = health.filter(([, { status }]) => status === "dead").map(([id]) => id);
  const gossip = replica.gossip.rows();
  const gossipAddress = others.length === 0 ? null : replica.gossip.address;
  const sharding = shardsStatus(node.server.shards);
  return {
    mode: others.length === 0 ? "single" : "clustered",
    self_node_id: replica.nodeId,
    ...(gossipAddress === null ? {} : { gossip_addr: gossipAddress }),
    nodes: members.map(({ id }) => id),
    node_count: members.length,
    ...(health.length === 0 ? {} : { peer_health: Object.fromEntries(health) }),
    ...(dead.length === 0 ? {} : { dead_nodes: dead }),
    read_repair_enabled: isFerrocache,
    name: replica.nodeName,
    cluster_id: replica.clusterId,
    version: ferriteVersion,
    feature_level: replica.membership.featureLevel(),
    role: replica.role(),
    term: replica.term(),
    leader_id: replica.leaderId(),
    leader_name: members.find(({ isLeader }) => isLeader)?.name ?? null,
    write_refusal: replica.writeRefusal(),
    memory_refusal: memoryProblem(node.server),
    not_ready: node.server.readinessRefusal(),
    commit_index: replica.commitIndex(),
    applied_index: replica.appliedIndex(),
    snapshot_index: replica.snapshotIndex(),
    members: members.map((member) => ({
      id: member.id,
      name: member.name,
      role: member.isLeader ? "leader" : member.learner ? "learner" : "follower",
      connected: member.connected,
      match_index: member.matchIndex,
      peer_address: member.peerAddress,
      client_address: member.clientAddress,
      ...(member.isSelf ? ownLoad(node) : saidBy(member, gossip, replica.liveness)),
    })),
    ...(sharding === null ? {} : { sharding }),
  };
}

type Load = Pick<z.infer<typeof MEMBER>, "http_address" | "clients" | "operations_per_second">;

function ownLoad({ server }: HttpNode): Load {
  const { statistics, clientCount } = server;
  return {
    http_address: null,
    clients: clientCount,
    operations_per_second: statistics.instantaneousOperationsPerSecond,
  };
}

/** The address that the member has gossiped, and its load unless that report is out of date. */
function saidBy(member: MemberView, rows: readonly GossipRow[], liveness: LivenessView): Load {
  const { facts, state } = rows.find(({ id }) => id === member.id) ?? {};
  const isCurrent = state === "alive" && healthOf(member, liveness).status === "alive";
  const load = isCurrent ? facts?.load : undefined;
  return {
    http_address: facts?.addresses?.http ?? null,
    clients: load?.clients ?? null,
    operations_per_second: load?.operationsPerSecond ?? null,
  };
}

/**
 * "dead" means that other nodes cannot reach the member either. If pings are blocked, the state of the peer link
 * decides.
 */
function healthOf({ id, connected }: MemberView, liveness: LivenessView): z.infer<typeof HEALTH> {
  const { health, phi } = liveness.of(id);
  const byLink = connected ? "alive" : "suspected";
  const status = {
    alive: "alive",
    suspected: "suspected",
    failed: "dead",
    unknown: byLink,
  } as const;
  return { status: status[health], phi };
}
