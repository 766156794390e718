/** A pure function from a peer's hello and this node's state to an admission verdict. */
import type { NodeId } from "@ferrite/raft";
import { isLoopbackAddress } from "../../../config/derive-ports.ts";
import { GROUP_ID } from "../codec/frame.ts";
import { claimsMembership, type Hello } from "../codec/hello.ts";
import type { DialTargets } from "../dialing/dial-targets.ts";
import type { Refusal } from "../codec/refusal.ts";
import { RELEASED_LEVEL } from "../../../engine/feature-level.ts";

export interface HelloContext {
  readonly selfId: NodeId;
  readonly selfName: string;
  /** Quoted in a refusal that asks the peer to upgrade. */
  readonly selfVersion: string;
  readonly tokenHash: string;
  /** The sorted names of the nodes that bootstrap the cluster together. */
  readonly expectedNames: readonly string[];
  /** Null while this node belongs to no cluster. */
  readonly clusterId: string | null;
  readonly table: Pick<
    DialTargets,
    "named" | "withId" | "isRemoved" | "isTrusted" | "isWelcome" | "featureLevel"
  >;
  /** The name that was dialed, or null on an accepted link. */
  readonly dialedName: string | null;
  /** Whether the sender connects from another machine, and no address is configured for it, so that it is dialed as it announces. */
  readonly needsRoutableAddress?: boolean;
  /** Why the peer's certificate is not that of the member with this name, or null. */
  identityProblem(name: string): string | null;
  /** Whether the sender has this cluster's join-token. */
  hasJoinToken(): boolean;
  /** Whether another link with this node ID is open. */
  isLive(id: NodeId): boolean;
}

/** `member`: payload may flow once both nodes are active. `asking`: the node wants to join, and the link carries only hellos. */
export type HelloVerdict =
  | { readonly kind: "member" }
  | { readonly kind: "asking" }
  | { readonly kind: "refused"; readonly refusal: Refusal };

const MEMBER: HelloVerdict = { kind: "member" };
const ASKING: HelloVerdict = { kind: "asking" };

export function checkHello(hello: Hello, context: HelloContext): HelloVerdict {
  const refusal = refusalOfIdentity(hello, context);
  if (refusal !== null) return { kind: "refused", refusal };
  if (hello.featureLevel < RELEASED_LEVEL) {
    return refused(
      "featureLevel",
      `"${hello.name}" runs ${versionText(hello.version)}, and "${context.selfName}" runs version ${context.selfVersion}, which works ` +
        "only beside 0.4.0 or later: upgrade the cluster to 0.4.0 first, or stop all nodes and start the new version on each.",
    );
  }
  return context.clusterId === null
    ? checkUnformed(hello, context)
    : checkInCluster(hello, context, context.clusterId);
}

function refused(reason: Refusal["reason"], text: string): HelloVerdict {
  return { kind: "refused", refusal: { reason, text } };
}

/** Checks the sender's identity, group and cluster token. Returns null if all are valid. */
export function refusalOfIdentity(hello: Hello, context: HelloContext): Refusal | null {
  const problem = context.identityProblem(hello.name);
  if (problem !== null) {
    const text = `The peer says it is "${hello.name}", but its certificate does not: ${problem}`;
    return { reason: "wrongCertificate", text };
  }
  if (context.dialedName !== null && hello.name !== context.dialedName) {
    return {
      reason: "wrongName",
      text: `"${context.dialedName}" was dialed and "${hello.name}" answered: check the addresses in peers.`,
    };
  }
  if (hello.nodeId === context.selfId || hello.name === context.selfName) {
    return {
      reason: "sameNode",
      text:
        `Two nodes have the name "${context.selfName}" or one data directory's id, or a node dialed itself: ` +
        "check node-name, dir and the addresses in peers.",
    };
  }
  if (hello.groupId !== GROUP_ID) {
    return { reason: "wrongGroup", text: `Group ${hello.groupId} is not known here.` };
  }
  if (hello.tokenHash !== context.tokenHash) {
    return {
      reason: "wrongToken",
      text:
        `The cluster tokens of "${context.selfName}" and "${hello.name}" differ: set the same ` +
        "cluster-token on both.",
    };
  }
  return null;
}

/** Before bootstrap, accepts trusted peers that already have a cluster or have the same `expectedNames`. */
function checkUnformed(hello: Hello, context: HelloContext): HelloVerdict {
  if (!context.table.isTrusted(hello.name)) {
    return refused(
      "unknownMember",
      `"${hello.name}" is not among the peers of "${context.selfName}".`,
    );
  }
  if (hello.genesis !== null) return MEMBER;
  const theirs = hello.expected.toSorted();
  const same =
    theirs.length === context.expectedNames.length &&
    theirs.every((name, i) => name === context.expectedNames[i]);
  if (same && theirs.includes(hello.name)) return MEMBER;
  if (context.expectedNames.length === 0) {
    return refused(
      "expectedMembers",
      `"${context.selfName}" is configured to join a cluster, not to form one, and ` +
        `"${hello.name}" has no cluster yet.`,
    );
  }
  return refused(
    "expectedMembers",
    `"${context.selfName}" expects a cluster of ${context.expectedNames.join(", ")}; ` +
      `"${hello.name}" one of ${theirs.join(", ")}: make node-name, peers and expected-members agree.`,
  );
}

function checkInCluster(hello: Hello, context: HelloContext, clusterId: string): HelloVerdict {
  const { table } = context;
  if (hello.genesis !== null && hello.genesis.clusterId !== clusterId) {
    return refused(
      "wrongCluster",
      `"${context.selfName}" is a member of cluster ${clusterId}, "${hello.name}" of ${hello.genesis.clusterId}.`,
    );
  }
  if (table.isRemoved(hello.nodeId)) {
    return refused(
      "removed",
      `This data directory of "${hello.name}" (${hello.nodeId}) was removed from cluster ` +
        `${clusterId} or replaced by another: it cannot rejoin. Start with an empty data ` +
        "directory to join with a new node ID.",
    );
  }
  if (hello.featureLevel < table.featureLevel) {
    return refused(
      "featureLevel",
      `Cluster ${clusterId} has reached feature level ${table.featureLevel}, and ${versionText(hello.version)} of ` +
        `"${hello.name}" knows none above ${hello.featureLevel}: run version ${context.selfVersion} or a later one there.`,
    );
  }
  return checkMember(hello, context, clusterId);
}

function checkMember(hello: Hello, context: HelloContext, clusterId: string): HelloVerdict {
  const { table } = context;
  const known = table.withId(hello.nodeId);
  if (known !== undefined) {
    return known.name === hello.name
      ? MEMBER
      : refused(
          "unknownMember",
          `Cluster ${clusterId} knows the node ID ${hello.nodeId} as "${known.name}", not as ` +
            `"${hello.name}".`,
        );
  }
  // If two nodes have the same name, the connected one stays. The cluster may still depend on its disk.
  const registered = table.named(hello.name);
  if (registered !== undefined && context.isLive(registered.id)) {
    return refused(
      "replacedDisk",
      `"${hello.name}" is connected with another node ID (${registered.id}, this one is ` +
        `${hello.nodeId}): two nodes have one name. Stop one of them, or give it a node-name of ` +
        "its own.",
    );
  }
  // This node's table may be stale, so accept a claim of membership under a proven, trusted name.
  if (claimsMembership(hello)) {
    return table.isTrusted(hello.name) ? MEMBER : refused("unknownMember", unknownPeerText(hello));
  }
  if (context.needsRoutableAddress === true && isLoopbackAddress(hello.peerAddress)) {
    return refused("unknownMember", `"${hello.name}" cannot join: ${loopbackText(hello)}.`);
  }
  const isWelcome = registered !== undefined || table.isWelcome(hello.name);
  if (isWelcome || context.hasJoinToken()) return ASKING;
  const about = hello.joinProof === null ? "" : ", and its join-token is not that of this node";
  return refused(
    "unknownMember",
    `"${hello.name}" is not a member of cluster ${clusterId}${about}: add it with \`ferrite ` +
      `member add ${hello.name}\`, or set member-join auto, or give it the join-token of the ` +
      "members.",
  );
}

export function loopbackText({ name, peerAddress }: Hello): string {
  return (
    `it announces the loopback address ${peerAddress}, which other machines cannot reach; ` +
    `set node-address on ${name} and restart it`
  );
}

function unknownPeerText(hello: Hello): string {
  return (
    `"${hello.name}" claims to be a member of this cluster, but no known member has confirmed ` +
    "that: if it is one, name it in peers."
  );
}

function versionText(version: string): string {
  return version === "" ? "the version" : `version ${version}`;
}
