/** The nodes and slots as the CLUSTER commands list them. An unsharded cluster is one shard that owns every slot. */
import type { MemberView } from "../../../cluster/replica/replica-view.ts";
import type { SlotOwnership, ShardRecord } from "../../../engine/shards/shard-state.ts";
import { ALL_SLOTS, SLOT_COUNT, type SlotRanges } from "../../../engine/shards/slots.ts";
import {
  announcesClusterPorts,
  clusterAddress,
  presentedMembers,
  type Parties,
} from "../presentation.ts";
import { UNWATCHED, type MemberLiveness } from "../../../cluster/replica/members/liveness-view.ts";
import type { ServerView } from "../server-view.ts";
import { addressFor } from "../../../cluster/shards/shards-view.ts";

/** Redis tools expect node IDs of 40 hex digits, and Ferrite's are UUIDs. */
const DIGITS = 40;

/** Removes a UUID's dashes, or hex-encodes any other ID, and pads with zeros. The result is the same on every node. */
export function toolNodeId(id: string): string {
  const plain = id.replaceAll("-", "").toLowerCase();
  const hex = /^[0-9a-f]{1,40}$/.test(plain) ? plain : Buffer.from(id, "utf8").toString("hex");
  return hex.slice(0, DIGITS).padEnd(DIGITS, "0");
}

export interface ListedNode {
  readonly id: string;
  /** The address for the requesting client: the TLS address if that client uses TLS. */
  readonly address: string;
  readonly clientAddress: string;
  readonly tlsAddress: string | null;
  readonly isSelf: boolean;
  readonly isConnected: boolean;
  readonly liveness: MemberLiveness;
  readonly offset: number;
  /** Empty if the node has no `availability-zone`. */
  readonly zone: string;
}

export interface ListedShard {
  /** The Raft term. For this node's shard it also rises when the slots change, which makes a cluster-wide scan restart. */
  readonly epoch: number;
  readonly slots: SlotRanges;
  /** In a sharded cluster a member stands in for a missing leader, because clients do not start unless every slot has a master. */
  readonly masterId: string | null;
  readonly isInContact: boolean;
  readonly nodes: readonly ListedNode[];
}

/** A record is replaced whenever it changes, so this cache cannot go stale. */
const slotsByRecord = new WeakMap<ShardRecord, ReadonlyMap<number, SlotRanges>>();

export function listShards({ server, client }: Parties): readonly ListedShard[] {
  const { replica, shards } = server;
  const { record } = shards.slots;
  if (record === null) return [unsharded({ server, client })];
  const slots = slotsByShard(shards.slots, record);
  return record.map.shards.flatMap(({ id }): ListedShard[] => {
    const { term, isInContact, nodes } = shards.statusOf(id);
    if (nodes.length === 0) return [];
    const listed = nodes.map((node): ListedNode => {
      const health = node.isUp ? "alive" : isInContact ? "failed" : "suspected";
      return {
        id: node.id,
        address: addressFor(node, client.tls !== null),
        clientAddress: node.clientAddress,
        tlsAddress: node.tlsAddress,
        isSelf: node.id === replica.nodeId,
        isConnected: node.isUp,
        liveness: id === record.id ? replica.liveness.of(node.id) : { ...UNWATCHED, health },
        offset: node.appliedIndex,
        zone: node.location?.zone ?? "",
      };
    });
    const masterId = nodes[0].id;
    const epoch = id === record.id ? term + (record.epoch ?? 0) : term;
    return [{ epoch, slots: slots.get(id) ?? [], masterId, isInContact, nodes: listed }];
  });
}

/** Returns null if the member has no TLS port, or if its client address is that port. */
export function memberTlsAddress(server: ServerView, memberId: string): string | null {
  if (!server.hasPlaintextPort) return null;
  return server.replica.membership.all().find(({ id }) => id === memberId)?.tlsAddress ?? null;
}

function unsharded(parties: Parties): ListedShard {
  const { server, client } = parties;
  const { replica } = server;
  const members = presentedMembers(parties);
  const nodes = members.map((member): ListedNode => {
    const { id, isSelf, connected, matchIndex, location } = member;
    const addresses = addressesOf(parties, member);
    return {
      id,
      address: addressFor(addresses, client.tls !== null),
      ...addresses,
      isSelf,
      isConnected: connected,
      liveness: replica.liveness.of(id),
      offset: matchIndex ?? replica.commitIndex(),
      zone: location?.zone ?? "",
    };
  });
  const masterId = members.find(({ isLeader }) => isLeader)?.id ?? null;
  return { epoch: replica.term(), slots: ALL_SLOTS, masterId, isInContact: true, nodes };
}

/** As on the data ports, the TLS address of a member without a plaintext port is its `clientAddress`. */
function addressesOf(
  parties: Parties,
  member: MemberView,
): Pick<ListedNode, "clientAddress" | "tlsAddress"> {
  const { id, clientAddress } = member;
  if (!announcesClusterPorts(parties))
    return { clientAddress, tlsAddress: memberTlsAddress(parties.server, id) };
  return {
    clientAddress: clusterAddress(parties, member, "plain") ?? clientAddress,
    tlsAddress: clusterAddress(parties, member, "tls"),
  };
}

function slotsByShard(slots: SlotOwnership, record: ShardRecord): ReadonlyMap<number, SlotRanges> {
  const known = slotsByRecord.get(record);
  if (known !== undefined) return known;
  const byShard = new Map<number, [number, number][]>();
  for (let first = 0, last = 0; first < SLOT_COUNT; first = ++last) {
    const owner = slots.ownerOf(first);
    while (last + 1 < SLOT_COUNT && slots.ownerOf(last + 1) === owner) last++;
    if (!byShard.has(owner)) byShard.set(owner, []);
    byShard.get(owner)!.push([first, last]);
  }
  slotsByRecord.set(record, byShard);
  return byShard;
}
