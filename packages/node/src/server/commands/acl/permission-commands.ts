/** The ACL subcommands that test permissions and show denials. */
import { Verdict, type AccessFinding, type CommandCatalogue } from "@ferrite/acl";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import { parseInteger } from "../../../engine/commands/arguments/integer.ts";
import { arg, multiple, oneOf, optional, word } from "../../../engine/commands/builders.ts";
import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { NOT_AN_INTEGER } from "../../../engine/commands/error-texts.ts";
import { quotedArgument, subcommandSyntaxText } from "../../../engine/commands/registry/refusal.ts";
import { secretsOfQuoted } from "../../../engine/commands/secret-arguments.ts";
import type { AclLogEntry } from "../../../security/authorization/access-view.ts";
import { replyBytes } from "./byte-string.ts";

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

/** ACL DRYRUN username command [arg ...] */
export const aclDryrun: EdgeCommand = edge("acl|dryrun", "server", {
  summary: "Checks whether a user may run a command, without running it",
  complexity: "O(1)",
  since: "7.0.0",
  arity: -4,
  flags: ["admin", "noscript", "loading", "stale"],
  arguments: [
    arg("username", "string"),
    arg("command", "string"),
    optional(multiple(arg("arg", "string"))),
  ],
  secretsOf: secretsOfQuoted(3),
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
    return replyBytes(reply, `User ${user.name} has no permissions to ${refusal}`);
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
  summary: "Returns the ACL rule that allows or denies a command for a user",
  complexity: "O(N) where N is the number of rules of the user",
  since: "0.1.0",
  arity: -4,
  flags: ["admin", "noscript", "loading", "stale"],
  arguments: [
    arg("username", "string"),
    arg("command", "string"),
    optional(multiple(arg("arg", "string"))),
  ],
  secretsOf: secretsOfQuoted(3),
  run({ argv, reply, server, client }) {
    const { access } = server;
    const user = access.users().get(argv.latin1(2));
    if (user === undefined) return reply.error(`ERR User '${quotedArgument(argv, 2)}' not found`);
    const words = requestWords(argv);
    const explained = access.explain(user, words, client.database);
    if (explained.kind === "notACommand") return reply.error(explained.errorText);
    const { verdict, selectors } = explained.explanation;
    const part = DENIED_PARTS[verdict];
    const command = verdict === Verdict.Command ? commandName(access.catalogue, words) : null;
    reply.map(4);
    reply.bulkText("allowed");
    reply.boolean(verdict === Verdict.Allowed);
    reply.bulkText("denied-part");
    replyOptional(reply, part);
    reply.bulkText("denied-object");
    replyOptional(reply, explained.denied ?? command);
    reply.bulkText("findings");
    const findings = selectors.flatMap((selector) =>
      selector.findings.map((finding) => [selector.selector, finding] as const),
    );
    reply.array(findings.length);
    for (const [selector, finding] of findings) replyFinding(reply, selector, finding);
  },
});

const DENIED_PARTS: Readonly<Record<Verdict, string | null>> = {
  [Verdict.Allowed]: null,
  [Verdict.Command]: "command",
  [Verdict.Key]: "key",
  [Verdict.Channel]: "channel",
  [Verdict.Database]: "database",
};

function replyFinding(reply: Reply, selector: number, finding: AccessFinding): void {
  reply.map(5);
  reply.bulkText("selector");
  reply.integer(selector);
  reply.bulkText("part");
  reply.bulkText(finding.part);
  reply.bulkText("allowed");
  reply.boolean(finding.isAllowed);
  reply.bulkText("rule");
  replyOptional(reply, finding.rule);
  reply.bulkText("text");
  replyBytes(reply, finding.text);
}

function replyOptional(reply: Reply, text: string | null): void {
  if (text === null) reply.nullBulk();
  else replyBytes(reply, text);
}

const COUNT_DEFAULT = 10;

/** ACL LOG [count | RESET]: the requests that this node denied, newest first. */
export const aclLog: EdgeCommand = edge("acl|log", "server", {
  summary: "Lists recently denied requests, or clears the list",
  complexity: "O(N) where N is the number of entries returned",
  since: "6.0.0",
  arity: -2,
  history: [["7.2.0", "Added the ID and the timestamps of an entry."]],
  flags: ["admin", "noscript", "loading", "stale"],
  arguments: [optional(oneOf("operation", arg("count", "integer"), word("RESET")))],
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
    reply.array(entries.length);
    for (const entry of entries) replyEntry(reply, entry, nowMs);
  },
});

function replyEntry(reply: Reply, entry: AclLogEntry, nowMs: number): void {
  reply.map(10);
  reply.bulkText("count");
  reply.integer(entry.count);
  reply.bulkText("reason");
  reply.bulkText(entry.reason);
  reply.bulkText("context");
  reply.bulkText(entry.context);
  reply.bulkText("object");
  replyBytes(reply, entry.object);
  reply.bulkText("username");
  replyBytes(reply, entry.username);
  reply.bulkText("age-seconds");
  reply.double(Math.max(0, nowMs - entry.updatedAtMs) / 1000);
  reply.bulkText("client-info");
  replyBytes(reply, entry.clientInfo);
  reply.bulkText("entry-id");
  reply.integer(entry.id);
  reply.bulkText("timestamp-created");
  reply.integer(Math.floor(entry.createdAtMs));
  reply.bulkText("timestamp-last-updated");
  reply.integer(Math.floor(entry.updatedAtMs));
}
