/** Checks that all nodes hold the same keys and values at the same applied index (R32). */
import { checkStateHashes } from "../../checkers/state-hash.ts";
import { pause } from "../../e2e/harness/cluster.ts";
import { digest, type Digest } from "../../e2e/harness/digest.ts";
import type { Machines } from "../machines.ts";
import { verdict, type Verdict } from "./verdict.ts";

const CHECKER = "same state";
/** The time for all nodes to reach one index and stay there while they are read. */
const TIMEOUT_MS = 60_000;
const RECHECK_MS = 200;

/** Compares the states of all nodes. No client may write meanwhile. */
export async function sameState(machines: Machines): Promise<Verdict> {
  const deadlineMs = performance.now() + TIMEOUT_MS;
  let applied: number[];
  do {
    applied = await appliedIndexes(machines);
    if (new Set(applied).size === 1) {
      const digests = await Promise.all(
        machines.nodeIndexes.map((node) => digest(machines.cluster, node)),
      );
      const after = await appliedIndexes(machines);
      if (after.join() === applied.join()) return compareDigests(machines, applied[0], digests);
    }
    await pause(RECHECK_MS);
  } while (performance.now() < deadlineMs);
  const text = `nodes did not reach the same applied index within ${TIMEOUT_MS} ms: ${applied.join(", ")}`;
  return verdict(CHECKER, applied.length, [text]);
}

function compareDigests(
  machines: Machines,
  appliedIndex: number,
  digests: readonly Digest[],
): Verdict {
  const reports = digests.map(({ keys, hash }, node) => {
    return { node: machines.name(node), appliedIndex, hash: `${keys} keys ${hash}` };
  });
  const found = checkStateHashes(reports).map(({ groups }) => {
    const texts = groups.map(({ hash, nodes }) => `${nodes.join(", ")}: ${hash}`);
    return `at index ${appliedIndex} the nodes differ: ${texts.join("; ")}`;
  });
  return verdict(CHECKER, digests.length, found);
}

async function appliedIndexes(machines: Machines): Promise<number[]> {
  const statuses = machines.nodeIndexes.map((node) => machines.cluster.status(node));
  return (await Promise.all(statuses)).map((status) => Number(status.get("applied_index")));
}
