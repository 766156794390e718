/** Predicates on the replication progress of a set of nodes. */
import type { SimNode } from "./sim-node.ts";

const CAUGHT_UP_ENTRIES = 10;

/** Whether exactly one node is leader. */
export function hasLeader(nodes: readonly SimNode[]): boolean {
  return nodes.filter((node) => node.replica?.role() === "leader").length === 1;
}

/** Whether all nodes are up and nearly caught up. This can hold under load. */
export function isCaughtUp(nodes: readonly SimNode[]): boolean {
  const facts = nodes.map((node) => node.facts());
  const lastIndex = Math.max(...facts.map((node) => node?.lastIndex ?? 0));
  return facts.every((node) => node !== null && node.appliedIndex + CAUGHT_UP_ENTRIES >= lastIndex);
}

/** Whether all nodes are up, one is leader, and all have applied the same complete log. */
export function hasConverged(nodes: readonly SimNode[]): boolean {
  const facts = nodes.map((node) => node.facts());
  const first = facts[0];
  return (
    first !== null &&
    first !== undefined &&
    hasLeader(nodes) &&
    facts.every((node) => {
      return (
        node !== null && node.appliedIndex === first.lastIndex && node.lastIndex === first.lastIndex
      );
    })
  );
}

/** Whether all nodes are nearly caught up and none still lacks entries that it lost to corruption. */
export function isRecovered(nodes: readonly SimNode[]): boolean {
  return isCaughtUp(nodes) && nodes.every(({ replica }) => replica?.core.floor() === null);
}

/** Returns the problems of nodes that should have converged by now. */
export function differences(nodes: readonly SimNode[]): readonly string[] {
  if (!hasConverged(nodes)) return [`liveness: the nodes did not converge: ${statesOf(nodes)}`];
  const hashes = new Set(nodes.map((node) => node.replica?.machine.stateHash()));
  return hashes.size === 1 ? [] : [`the nodes hold different states: ${statesOf(nodes)}`];
}

/** The facts also hold parts of the replica, which refer to each other, so only their plain fields are shown. */
export function statesOf(nodes: readonly SimNode[]): string {
  const plainFields = (facts: object): object =>
    Object.fromEntries(Object.entries(facts).filter(([, value]) => typeof value !== "object"));
  return JSON.stringify(nodes.map((node) => plainFields(node.facts() ?? { isDown: true })));
}
