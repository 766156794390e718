/** Random membership changes, priorities and disk corruption for the random network. */
import type { Configuration } from "../../src/index.ts";
import { simpleConfiguration } from "../harness/options.ts";
import type { TestPrng } from "../harness/prng.ts";
import type { TestNode } from "../harness/test-node.ts";

/** A random configuration, or null if it would have no voter. */
export function drawMembers(prng: TestPrng, nodes: readonly TestNode[]): Configuration | null {
  const ids = nodes.map((node) => node.id);
  const voters = ids.filter(() => prng.chance(60));
  const learners = ids.filter((id) => !voters.includes(id) && prng.chance(50));
  return voters.length === 0 ? null : simpleConfiguration(voters, learners);
}

/** Random election priorities. Each node may get a different set. */
export function drawPriorities(
  prng: TestPrng,
  nodes: readonly TestNode[],
): ReadonlyMap<string, number> {
  return new Map(nodes.map((node) => [node.id, prng.pick([0, 10, 50, 50, 90])]));
}

/**
 * May corrupt a stopped node's log from a random index, and returns whether it did. Only a minority is ever corrupt at
 * once.
 */
export function maybeCorruptLog(
  prng: TestPrng,
  nodes: readonly TestNode[],
  node: TestNode,
): boolean {
  const tolerated = Math.floor((nodes.length - 1) / 2);
  const others = nodes.filter((peer) => peer !== node && peer.disk.floor !== null);
  if (others.length >= tolerated || !prng.chance(50)) {
    return false;
  }
  const { snapshot, entries } = node.disk;
  const wipesAll = prng.chance(20);
  node.damageFrom(wipesAll ? 0 : snapshot.index + 1 + prng.below(entries.length + 1));
  return true;
}
