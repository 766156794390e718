import type { SnapshotMeta } from "@ferrite/raft";
import { BASE_LEVEL } from "../../../feature-level.ts";
import type { Reply } from "../../../resp/reply.ts";
import { answerLater } from "../../acl/answer-later.ts";
import type { EdgeCommand, LaterContext } from "../../command.ts";
import { SYNTAX_ERROR } from "../../error-texts.ts";
import { newBackupName } from "./backup-name.ts";
import { readerOf } from "./backup-reader.ts";
import { replyFacts } from "../facts-reply.ts";

/**
 * FERRITE.BACKUP BEGIN [STALE]: holds a snapshot with all writes that were answered before, whichever node answered them;
 * with STALE one of what this node has. Answered when it is durable. Its parts are read with FERRITE.BACKUP READ.
 */
export const backupBegin: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "ferrite.backup|begin",
  summary: "Writes a snapshot of all keys and users and retains it for reading",
  complexity: "O(N) where N is the size of the data, in time slices",
  since: "0.1.0",
  group: "ferrite",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  readsAllKeys: true,
  arguments: [{ name: "stale", type: "pure-token", token: "STALE", flags: ["optional"] }],
  tips: ["nondeterministic_output"],
  run: runBegin,
};

function runBegin(context: LaterContext): void {
  const { argv, server, reply } = context;
  const isStale = argv.count === 3 && argv.isWord(2, "STALE");
  if (argv.count > 2 && !isStale) return reply.error(SYNTAX_ERROR);
  const answer = answerLater(context);
  const name = newBackupName(server);
  const { clusterId, nodeName, backups } = server.replica;
  return backups.begin(name, { isFresh: !isStale, reader: readerOf(context) }, (held) => {
    answer((later) => {
      if (typeof held === "string") later.error(held);
      else writeHeld(later, held, { backup: name, cluster_id: clusterId, node: nodeName });
    });
  });
}

function writeHeld(
  reply: Reply,
  { index, term, sizeBytes, configuration }: SnapshotMeta,
  names: Readonly<Record<string, string>>,
): void {
  const facts = {
    ...names,
    index,
    term,
    size_bytes: sizeBytes,
    configuration: JSON.stringify(configuration),
  };
  replyFacts(reply, Object.entries(facts));
}
