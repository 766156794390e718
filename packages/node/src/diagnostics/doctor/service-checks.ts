/** What a running node needs of others: keys for its disk, receivers of its trail. */
import type { CheckResult } from "../../engine/commands/views/checkup-view.ts";
import { redisCli, type CheckedNode } from "./checked-node.ts";
import { error, good, unknown } from "./results.ts";

export function serviceChecks(node: CheckedNode): readonly CheckResult[] {
  return [...keyChecks(node), ...trailChecks(node), ...answerChecks(node)];
}

/** Most nodes have no answers: nothing is said of what is well. */
function answerChecks({ config, live }: CheckedNode): readonly CheckResult[] {
  const refusal = live?.answersRefusal ?? null;
  if (refusal === null) return [];
  return [
    error("answers", {
      symptom: `answers of language models are found by their text alone: ${refusal}`,
      cause:
        "most often there is no memory for their vectors, which take about a quarter of the answers'",
      command: `${redisCli(config)} info memory`,
    }),
  ];
}

function keyChecks({ config, live }: CheckedNode): readonly CheckResult[] {
  const check = "at-rest-key";
  if (!config.atRestEncryption) return [];
  if (live === null)
    return [unknown(check, "whether the key for the disk fits is seen at a start")];
  const { failure, keyFailure } = live.atRest.status();
  const problem = keyFailure ?? failure;
  if (problem === null) return [good(check, "the key for the disk can be had")];
  return [
    error(check, {
      symptom: `the key for the disk can not be used: ${problem}`,
      cause: "the node runs on with the one it has, and would not start again",
      command: `${redisCli(config)} ferrite.atrest status`,
    }),
  ];
}

function trailChecks({ config, live }: CheckedNode): readonly CheckResult[] {
  const check = "audit-trail";
  if (!config.auditEnabled) return [];
  const status = live?.audit.log?.status();
  if (status === undefined)
    return [unknown(check, "whether the audit trail is written is seen while the node runs")];
  const failing = status.sinks.filter(({ failure }) => failure !== null);
  const command = `${redisCli(config)} ferrite.audit status`;
  const results = failing.map(({ name, failure, queuedRecords }) =>
    error(check, {
      symptom: `records do not reach ${name}: ${failure ?? ""}`,
      cause: `${queuedRecords} wait; what does not fit into the queue is lost, or refused (audit-on-failure)`,
      command,
    }),
  );
  if (results.length === 0 && status.dropped > 0) {
    const symptom = `${status.dropped} events are missing in the audit trail since the start`;
    return [
      error(check, { symptom, cause: "they came faster than they could be written", command }),
    ];
  }
  return results.length > 0
    ? results
    : [good(check, `${status.records} records are written and delivered`)];
}
