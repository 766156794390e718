/** Which nodes reach each other: a way between two of them can be cut while both answer here. */
import { error, good, warning, type CheckResult } from "@ferrite/node/checkup";
import { parseHostPort } from "@ferrite/node/config";
import type { AnsweringMember } from "./examined-node.ts";

export function linkChecks(answering: readonly AnsweringMember[]): readonly CheckResult[] {
  const check = "links";
  if (answering.length < 2) return [];
  const pairs = answering.flatMap((from) =>
    answering.filter((to) => to !== from).map((to) => ({ from, to, seen: seenFrom(from, to) })),
  );
  const cut = pairs.filter(({ seen }) => seen?.connected === false);
  const results: CheckResult[] = cut.map(({ from, to, seen }) => {
    const { host, port } = parseHostPort(seen?.peerAddress ?? "") ?? { host: "HOST", port: "PORT" };
    return error(check, {
      symptom: `${from.name} has no connection to ${to.name}, although both are reachable from here`,
      cause:
        "a firewall blocks its peer port, its address has changed, or one node rejects the " +
        "other's certificate",
      command:
        `nc -vz ${host} ${port}   # on ${from.name}; its log says why a certificate was ` +
        "rejected",
    });
  });
  const silent = pairs.filter(
    ({ seen }) =>
      seen?.connected === true && (seen.health === "suspected" || seen.health === "failed"),
  );
  for (const { from, to } of silent) {
    results.push(
      warning(check, {
        symptom: `${to.name} does not respond to pings from ${from.name}`,
        cause:
          "a firewall drops UDP between them, or the node stalls at times; failover from a hung " +
          "leader will take longer",
        command: `redis-cli config get gossip-port   # on ${to.name}: allow this port for UDP and TCP`,
      }),
    );
  }
  return results.length > 0 ? results : [good(check, "all responding nodes can reach each other")];
}

function seenFrom(
  from: AnsweringMember,
  to: AnsweringMember,
): AnsweringMember["answer"]["status"]["members"][number] | undefined {
  return from.answer.status.members.find(({ id }) => id === to.answer.status.nodeId);
}
