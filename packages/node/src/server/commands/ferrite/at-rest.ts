/** The subcommands for encryption at rest. */
import type { Reply } from "../../../engine/resp/reply.ts";
import { container } from "../../../engine/commands/builders.ts";
import { edge, type LaterContext } from "../edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../../engine/commands/command.ts";
import type {
  AtRestStatus,
  AtRestView,
  FileCount,
} from "../../../security/encryption-at-rest/at-rest-view.ts";
import { answerLater, okOrError, replyValue, type ReplyFields } from "../replies.ts";
import { helpCommand } from "../../../engine/commands/registry/help.ts";

/** Replies OK when the change is done. After an error, the keys are unchanged. */
function changeKeys(
  context: LaterContext,
  change: (atRest: AtRestView) => Promise<string | null>,
): void {
  const { server } = context;
  const blocked = server.audit.refusal();
  if (blocked !== null) return context.reply.error(blocked);
  const answer = answerLater(context);
  void change(server.atRest).then((refusal) => {
    answer(okOrError(refusal === null ? null : `ERR ${refusal}`));
  });
}

const FACTS = { group: "ferrite", since: "0.1.0", skipsAudit: true } as const;

/** FERRITE.ATREST STATUS: reports key IDs and file counts, never key material. */
const atRestStatus: EdgeCommand = edge("ferrite.atrest|status", FACTS, {
  answersLater: true,
  summary: "Returns information about encryption at rest on this node",
  complexity: "O(N) where N is the number of files of the data directory",
  flags: ["admin", "noscript", "loading", "stale"],
  tips: ["nondeterministic_output"],
  run(context) {
    const answer = answerLater(context);
    void context.server.atRest.look().then((status) => {
      answer((reply) => writeStatus(reply, status));
    });
  },
});

function writeStatus(reply: Reply, status: AtRestStatus): void {
  replyValue(reply, {
    enabled: Number(status.enabled),
    source: status.source,
    key_encryption_key: status.keyEncryptionKeyId,
    rewriting: Number(status.isRewriting),
    failure: status.failure,
    key_failure: status.keyFailure,
    ...countFacts("encrypted", status.encrypted),
    ...countFacts("outdated", status.outdated),
    ...countFacts("plain", status.plain),
    rewraps: status.rewraps,
    rewrap_failures: status.rewrapFailures,
    node_keys: status.nodeKeyIds,
  });
}

function countFacts(name: string, { files, bytes }: FileCount): ReplyFields {
  return { [`${name}_files`]: files, [`${name}_bytes`]: bytes };
}

/** FERRITE.ATREST ROTATE: replies once the new node key is durable. STATUS shows when the old key is no longer in use. */
const atRestRotate: EdgeCommand = edge("ferrite.atrest|rotate", FACTS, {
  answersLater: true,
  summary: "Generates a new node key and re-encrypts files in the background",
  flags: ["admin", "noscript", "loading", "stale"],
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  run: (context) => changeKeys(context, (atRest) => atRest.rotate(context.client)),
});

/** FERRITE.ATREST REWRAP: rewraps the keyring with the first key of the file or the newest version in Vault. */
const atRestRewrap: EdgeCommand = edge("ferrite.atrest|rewrap", FACTS, {
  answersLater: true,
  summary: "Rewraps this node's keys with the current key-encryption key",
  flags: ["admin", "noscript", "loading", "stale"],
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  run: (context) => changeKeys(context, (atRest) => atRest.rewrap(context.client)),
});

const atRestHelp: EdgeCommand = helpCommand(
  "ferrite.atrest",
  { group: "ferrite", since: "0.1.0" },
  [
    "REWRAP",
    "    Rewrap this node's keys with the current key-encryption key. Only the keyring file " +
      "changes.",
    "ROTATE",
    "    Generate a new node key. Files are re-encrypted in the background; see STATUS.",
    "STATUS",
    "    Return the keys in use and the number of files encrypted with each.",
  ],
);

export const ferriteAtRest: ContainerCommand = container("ferrite.atrest", "ferrite", {
  summary: "A container for commands about encryption at rest on this node",
  since: "0.1.0",
  categories: ["admin", "dangerous"],
  subcommands: [atRestHelp, atRestRewrap, atRestRotate, atRestStatus],
});
