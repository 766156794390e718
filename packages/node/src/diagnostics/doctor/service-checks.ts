/** Checks a node's services: encryption keys, audit sinks, the semantic cache, Sentinel and cluster clients, read consistency and leases. */
import type { CheckResult } from "../../server/commands/checkup-view.ts";
import { clusterPortsText } from "../../server/monitoring/misdirected-clients.ts";
import { toSet, type CheckedNode } from "./checked-node.ts";
import { error, good, manual, unknown, warning } from "./results.ts";

export function serviceChecks(node: CheckedNode): readonly CheckResult[] {
  return [
    keyCheck(node),
    ...auditSinkChecks(node),
    answerCheck(node),
    sentinelCheck(node),
    clusterClientCheck(node),
    consistencyCheck(node),
    ...leaseChecks(node),
  ].filter((result) => result !== null);
}

/** An operator has chosen `session`, or an upgrade is under way, so this is no warning. */
function consistencyCheck({ config, live }: CheckedNode): CheckResult | null {
  if (live?.defaultConsistency !== "session" || config.readConsistency !== "auto") return null;
  return manual(
    "read-consistency",
    "the cluster's default read consistency is session, so a read can miss another " +
      "connection's acknowledged write; this command makes all reads linearizable",
    "redis-cli config set default-read-consistency lease",
  );
}

function leaseChecks({ live }: CheckedNode): readonly CheckResult[] {
  return (live?.suspendedHolders ?? []).map((name) =>
    warning("read-leases", {
      symptom: `the read lease of ${name} is suspended, so each of its reads needs a round trip to the leader`,
      cause:
        `commits kept waiting for ${name} longer than lease-delay-max-ms: its disk is slow, or ` +
        "its link to the leader is slow or flapping",
      command: "ferrite status",
    }),
  );
}

function sentinelCheck(node: CheckedNode): CheckResult | null {
  if (node.live === null || node.live.externalSentinels === 0) return null;
  const hasPort = (node.config.sentinelPort ?? node.config.sentinelTlsPort) !== null;
  return warning("sentinel", {
    symptom: "a Redis Sentinel monitors this node, and its clients will not fail over",
    cause:
      "Redis Sentinel cannot promote a Ferrite node; stop it and point its clients at the sentinel-port of each node",
    command: hasPort ? "redis-cli client list type pubsub" : toSet(node, "sentinelPort", "26379"),
  });
}

function clusterClientCheck(node: CheckedNode): CheckResult | null {
  const address = node.live?.misdirectedClient ?? null;
  if (address === null) return null;
  const { port, clusterClientPort, clusterClientTlsPort } = node.config;
  const suggestion =
    port === null
      ? toSet(node, "clusterClientTlsPort", "7380")
      : toSet(node, "clusterClientPort", "7379");
  const ports = clusterPortsText({ plain: clusterClientPort, tls: clusterClientTlsPort });
  return warning("cluster-clients", {
    symptom: `a Redis Cluster client at ${address} was recently refused on a standalone port`,
    cause:
      ports === null
        ? "an unsharded node serves such clients only on cluster-client-port and cluster-client-tls-port; " +
          "set one on each node and point the client at it"
        : `point the client at the cluster port of each node, which on this node is ${ports}`,
    command: ports === null ? suggestion : "redis-cli config get 'cluster-client-*'",
  });
}

/** Reports only failures, because most nodes do not use the semantic cache. */
function answerCheck({ live }: CheckedNode): CheckResult | null {
  const refusal = live?.answersRefusal ?? null;
  if (refusal === null) return null;
  return error("answers", {
    symptom: `the semantic cache can only match exact text: ${refusal}`,
    cause:
      "the usual cause is too little memory for the vector index, which needs about a quarter " +
      "as much as the entries",
    command: "redis-cli info memory",
  });
}

function keyCheck({ config, live }: CheckedNode): CheckResult | null {
  const check = "at-rest-key";
  if (!config.atRestEncryption) return null;
  if (live === null)
    return unknown(check, "the key-encryption key is checked when the node starts");
  const { failure, keyFailure } = live.atRest.status();
  const problem = keyFailure ?? failure;
  if (problem === null) return good(check, "the key-encryption key is available");
  return error(check, {
    symptom: `the key-encryption key cannot be used: ${problem}`,
    cause: "the node keeps running with the keys it has loaded, but could not restart",
    command: "redis-cli ferrite.atrest status",
  });
}

function auditSinkChecks({ config, live }: CheckedNode): readonly CheckResult[] {
  const check = "audit-trail";
  if (!config.auditEnabled) return [];
  const status = live?.audit.log?.status();
  if (status === undefined)
    return [unknown(check, "the audit log can only be checked on a running node")];
  const failing = status.sinks.filter(({ failure }) => failure !== null);
  const command = "redis-cli ferrite.audit status";
  const results = failing.map(({ name, failure, queuedRecords }) =>
    error(check, {
      symptom: `audit records do not reach ${name}: ${failure ?? ""}`,
      cause:
        `${queuedRecords} records are queued; when the queue is full, records are dropped or ` +
        "commands rejected (audit-on-failure)",
      command,
    }),
  );
  if (results.length === 0 && status.dropped > 0) {
    const symptom = `${status.dropped} events were dropped from the audit log since the node started`;
    return [
      error(check, { symptom, cause: "they arrived faster than they could be written", command }),
    ];
  }
  return results.length > 0
    ? results
    : [good(check, `${status.records} records are written and delivered`)];
}
