/** The ACL subcommands that test permissions and show denials. */
import { Verdict, type CommandCatalogue } from "@ferrite/acl";
import type { Argv } from "../../../engine/resp/argv.ts";
import { parseInteger } from "../../../engine/commands/arguments/integer.ts";
import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { NOT_AN_INTEGER } from "../../../engine/commands/error-texts.ts";
import { quotedArgument, subcommandSyntaxText } from "../../../engine/commands/registry/refusal.ts";
import { secretsOfQuoted } from "../../../engine/commands/secret-arguments.ts";
import type { AclLogEntry } from "../../../security/authorization/acl-log.ts";
import { bytesOf, doubleOf, replyValue, type ReplyValue } from "../replies.ts";

/** Copies the arguments after `ACL DRYRUN username` or `ACL EXPLAIN username`. */
function requestWords(argv: Argv): Buffer[] {
  const words: Buffer[] = [];
  for (let index = 3; index < argv.count; index++) words.push(Buffer.from(argv.bytes(index)));
  return words;
}

/** Returns the request's full command name in lower case, such as "get" or "client|kill". */
function commandName(catalogue: CommandCatalogue, words: readonly Buffer[]): string {
  const [first = "", second] = words.slice(0, 2).map((word) => word.toString("latin1"));
  const subcommand = second === undefined ? undefined : catalogue.find(`${first}|${second}`);
  return (subcommand ?? catalogue.find(first))?.name ?? first;
}

const QUOTED_REQUEST = {
  syntax: "username command [arg...]",
  secretsOf: secretsOfQuoted(3),
};

export const aclDryrun: EdgeCommand = edge("acl|dryrun", "server", {
  ...QUOTED_REQUEST,
  summary: "Checks whether a user may run a command, without running it",
  since: "7.0.0",
  flags: ["admin", "noscript", "loading", "stale"],
  run({ argv, reply, server, client }) {
    const { access } = server;
    const user = access.users().get(argv.latin1(2));
    if (user === undefined) return reply.error(`ERR User '${quotedArgument(argv, 2)}' not found`);
    const words = requestWords(argv);
    const judgement = access.evaluate(user, words, client.database);
    if (judgement.kind === "notACommand") return reply.error(judgement.errorText);
    const { verdict, denied } = judgement;
    if (verdict === Verdict.Allowed) return reply.ok();
    const refusal = refusalOf(verdict, denied ?? commandName(access.catalogue, words));
    return reply.bulk(bytesOf(`User ${user.name} has no permissions to ${refusal}`));
  },
});

/** `what` is the denied command, key or channel. */
function refusalOf(verdict: Verdict, what: string): string {
  if (verdict === Verdict.Command) {
    return `run the '${what}' command`;
  }
  if (verdict === Verdict.Database) return "access the database";
  const kind = verdict === Verdict.Key ? "key" : "channel";
  return `access the '${what}' ${kind}`;
}

/**
 * ACL EXPLAIN username command [arg ...]
 * Replies with the verdict of ACL DRYRUN and the rule that decides each part of the request. A request is allowed if
 * one selector allows all its parts. Selector 0 holds the user's root rules.
 */
export const aclExplain: EdgeCommand = edge("acl|explain", "ferrite", {
  ...QUOTED_REQUEST,
  summary: "Returns the ACL rule that allows or denies a command for a user",
  complexity: "O(N) where N is the number of rules of the user",
  since: "0.1.0",
  flags: ["admin", "noscript", "loading", "stale"],
  run({ argv, reply, server, client }) {
    const { access } = server;
    const user = access.users().get(argv.latin1(2));
    if (user === undefined) return reply.error(`ERR User '${quotedArgument(argv, 2)}' not found`);
    const words = requestWords(argv);
    const explained = access.explain(user, words, client.database);
    if (explained.kind === "notACommand") return reply.error(explained.errorText);
    const { verdict, selectors } = explained.explanation;
    const command = verdict === Verdict.Command ? commandName(access.catalogue, words) : null;
    replyValue(reply, {
      allowed: verdict === Verdict.Allowed,
      "denied-part": DENIED_PARTS[verdict],
      "denied-object": bytesOrNull(explained.denied ?? command),
      findings: selectors.flatMap(({ selector, findings }) =>
        findings.map(({ part, isAllowed, rule, text }) => {
          return {
            selector,
            part,
            allowed: isAllowed,
            rule: bytesOrNull(rule),
            text: bytesOf(text),
          };
        }),
      ),
    });
  },
});

const DENIED_PARTS: Readonly<Record<Verdict, string | null>> = {
  [Verdict.Allowed]: null,
  [Verdict.Command]: "command",
  [Verdict.Key]: "key",
  [Verdict.Channel]: "channel",
  [Verdict.Database]: "database",
};

function bytesOrNull(text: string | null): ReplyValue {
  return text === null ? null : bytesOf(text);
}

const COUNT_DEFAULT = 10;

/** ACL LOG [count | RESET]: the requests that this node denied, newest first. */
export const aclLog: EdgeCommand = edge("acl|log", "server", {
  summary: "Lists recently denied requests, or clears the list",
  complexity: "O(N) where N is the number of entries returned",
  since: "6.0.0",
  history: [["7.2.0", "Added the ID and the timestamps of an entry."]],
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "[operation: count:integer | RESET]",
  run({ argv, reply, server }) {
    const { log } = server.access;
    if (argv.count > 3) return reply.error(subcommandSyntaxText(argv, "ACL"));
    if (argv.count === 3 && argv.isWord(2, "RESET")) {
      log.reset();
      return reply.ok();
    }
    let count: number | bigint = COUNT_DEFAULT;
    if (argv.count === 3) {
      const given = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
      if (given === null) return reply.error(NOT_AN_INTEGER);
      // As in Redis, a negative count returns no entries.
      count = given < 0 ? 0 : given;
    }
    const entries = log.entries().slice(0, Number(count));
    const nowMs = server.nowMs();
    replyValue(
      reply,
      entries.map((entry) => entryFacts(entry, nowMs)),
    );
  },
});

function entryFacts(entry: AclLogEntry, nowMs: number): ReplyValue {
  return {
    count: entry.count,
    reason: entry.reason,
    context: entry.context,
    object: bytesOf(entry.object),
    username: bytesOf(entry.username),
    "age-seconds": doubleOf(Math.max(0, nowMs - entry.updatedAtMs) / 1000),
    "client-info": bytesOf(entry.clientInfo),
    "entry-id": entry.id,
    "timestamp-created": Math.floor(entry.createdAtMs),
    "timestamp-last-updated": Math.floor(entry.updatedAtMs),
  };
}
