import { BASE_LEVEL } from "../../../feature-level.ts";
import type { AtRestStatus, FileCount } from "../../views/at-rest-view.ts";
import type { EdgeCommand, LaterContext } from "../../command.ts";
import type { Reply } from "../../../resp/reply.ts";
import { answerLater } from "../../acl/answer-later.ts";
import { replyFacts, type Fact } from "../facts-reply.ts";

/** FERRITE.ATREST STATUS: which keys are in use, and how many files are encrypted with which; never a key. */
export const atRestStatus: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "ferrite.atrest|status",
  summary: "Returns information about encryption at rest on this node",
  complexity: "O(N) where N is the number of files of the data directory",
  since: "0.1.0",
  group: "ferrite",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output"],
  run: runStatus,
};

function runStatus(context: LaterContext): void {
  const answer = answerLater(context);
  void context.server.atRest.look().then((status) => {
    answer((reply) => writeStatus(reply, status));
  });
}

function writeStatus(reply: Reply, status: AtRestStatus): void {
  const facts: readonly Fact[] = [
    ["enabled", Number(status.enabled)],
    ["source", status.source],
    ["key_encryption_key", status.keyEncryptionKeyId],
    ["rewriting", Number(status.isRewriting)],
    ["failure", status.failure],
    ["key_failure", status.keyFailure],
    ...countFacts("encrypted", status.encrypted),
    ...countFacts("outdated", status.outdated),
    ...countFacts("plain", status.plain),
    ["rewraps", status.rewraps],
    ["rewrap_failures", status.rewrapFailures],
  ];
  replyFacts(reply, facts, 1);
  reply.bulkText("node_keys");
  reply.array(status.nodeKeyIds.length);
  for (const id of status.nodeKeyIds) reply.integer(id);
}

function countFacts(name: string, { files, bytes }: FileCount): readonly Fact[] {
  return [
    [`${name}_files`, files],
    [`${name}_bytes`, bytes],
  ];
}
