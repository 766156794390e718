/** `ferrite audit`: reads the audit logs of all nodes and verifies their files. */
import { Command, Option } from "commander";
import type { World } from "../world.ts";
import { stopSignal } from "../stop-signal.ts";
import { askMembers, findMembers } from "../status/members.ts";
import {
  wholeNumber,
  withConnection,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { auditVerify } from "./audit-verify.ts";
import { AuditLogFollower } from "./audit-log-follower.ts";
import { readNewest, readFrom } from "./read-records.ts";
import {
  mergeByTime,
  recordText,
  moment,
  recordFilter,
  type RecordView,
  type SearchFlags,
} from "./record-view.ts";
import { AUDIT_CATEGORIES } from "@ferrite/node/audit";
import type { NodeSession } from "../connection/node-session.ts";

/** `--user` is a search filter in these commands, so the login name is `--login`. */
interface NodeFlags extends Omit<ConnectionFlags, "user"> {
  readonly login?: string;
}

const SAME_PASSWORD = "The same password is used on every node.";

export function withNode(command: Command): Command {
  const jsonHelp = "print the records as stored, one JSON object per line";
  return withConnection(command, "--login", jsonHelp).addHelpText("after", SAME_PASSWORD);
}

/** Replaces the `--user` filter, so that it is never used as a login name. */
export function connectionFlags(flags: NodeFlags): ConnectionFlags {
  return { ...flags, user: flags.login };
}

const LIMIT_DEFAULT = 10_000;
const LIMIT_MAX = 10_000_000;

type AuditSearchFlags = NodeFlags & SearchFlags & { readonly limit: number };

/** The exit status is 1 if a node could not be queried. */
export function auditSearch(world: World, finish: (code: number) => void): Command {
  const time = moment(() => Date.now());
  const command = withNode(new Command("search"))
    .description("search the audit logs of all nodes")
    .option("--user <name>", "only records of this user, including failed logins")
    .option("--action <action>", "only this action, such as auth.refused or acl.*")
    .addOption(new Option("--category <category>").choices(AUDIT_CATEGORIES))
    .addOption(new Option("--severity <severity>").choices(["info", "notice", "warning", "alert"]))
    .addOption(new Option("--outcome <outcome>").choices(["success", "failure"]))
    .option("--command <name>", "only this command, such as config|set")
    .option("--client <address>", "only clients whose address starts with this prefix")
    .option("--text <text>", "only records that contain this text, ignoring case")
    .option("--since <time>", "start time: 2026-01-02T03:04:05Z, 2026-01-02, 2h", time)
    .option("--until <time>", "end time, in the same formats", time)
    .option(
      "--limit <count>",
      "maximum number of records per node",
      wholeNumber(LIMIT_MAX),
      LIMIT_DEFAULT,
    );
  return command.action(async (flags: AuditSearchFlags) => {
    const members = await findMembers(world, connectionFlags(flags));
    const { results, silent } = await askMembers(world, members, (session) =>
      search(session, flags),
    );
    for (const record of mergeByTime(results.map(({ result }) => result.found))) {
      world.print(flags.json ? record.line : recordText(record, world.style));
    }
    for (const { member, result } of results) {
      if (result.isCut)
        world.complain(`ferrite: ${member.name}: more records match than --limit allows`);
    }
    for (const reason of silent) world.complain(`ferrite: skipped a node: ${reason}`);
    finish(silent.length > 0 ? 1 : 0);
  });
}

interface Found {
  readonly found: readonly RecordView[];
  /** More records match than the limit allows. */
  readonly isCut: boolean;
}

async function search(session: NodeSession, flags: AuditSearchFlags): Promise<Found> {
  const fits = recordFilter(flags);
  const found: RecordView[] = [];
  for await (const record of readFrom(session, flags.since ?? null)) {
    if (!fits(record)) continue;
    if (found.length === flags.limit) return { found, isCut: true };
    found.push(record);
  }
  return { found, isCut: false };
}

const EXAMPLES = `
Examples:
  $ ferrite audit tail --follow
  $ ferrite audit search --since 2h --outcome failure
  $ ferrite audit search --user alice --action 'acl.*' --json
  $ ferrite audit verify /var/lib/ferrite/audit --node 10.0.0.1:6379`;

/** `finish` receives the exit status. */
export function auditCommand(world: World, finish: (code: number) => void): Command {
  return new Command("audit")
    .description("read the audit logs of all nodes and verify their files")
    .addHelpText("after", EXAMPLES)
    .addCommand(auditTail(world, finish))
    .addCommand(auditSearch(world, finish))
    .addCommand(auditVerify(world, finish));
}

interface Flags extends NodeFlags {
  readonly lines: number;
  readonly follow: boolean;
}

const LINES_MAX = 1000;

/** `ferrite audit tail`. The exit status is 1 if a node could not be queried, except with `--follow`. */
function auditTail(world: World, finish: (code: number) => void): Command {
  return withNode(new Command("tail"))
    .description("show the newest audit records of all nodes, in time order")
    .option("-n, --lines <count>", "number of records per node", wholeNumber(LINES_MAX), 20)
    .option("-f, --follow", "keep printing new records until interrupted", false)
    .action(async (flags: Flags) => {
      const show = (record: RecordView): void =>
        world.print(flags.json ? record.line : recordText(record, world.style));
      const members = await findMembers(world, connectionFlags(flags));
      const { results, silent } = await askMembers(world, members, (session) =>
        readNewest(session, flags.lines),
      );
      for (const record of mergeByTime(results.map(({ result }) => result))) show(record);
      for (const reason of silent) world.complain(`ferrite: skipped a node: ${reason}`);
      if (!flags.follow) return finish(silent.length > 0 ? 1 : 0);
      const shown = new Map(results.map(({ member, result }) => [member.name, result]));
      await new AuditLogFollower({ world, members, show, stop: stopSignal(world) }).run(shown);
      return finish(0);
    });
}
