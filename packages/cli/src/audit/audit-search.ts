/** `ferrite audit search`: prints the matching records of all nodes in time order. */
import { AUDIT_CATEGORIES } from "@ferrite/node/audit";
import { Command, Option } from "commander";
import type { NodeSession } from "../connection/node-session.ts";
import type { World } from "../world.ts";
import { askMembers, findMembers } from "../status/members.ts";
import { wholeNumber } from "../connection/connection-options.ts";
import { connectionFlags, withNode, type NodeFlags } from "./node-options.ts";
import { readFrom } from "./read-records.ts";
import { moment, recordFilter, type SearchFlags } from "./record-filter.ts";
import { mergeByTime, recordText, type RecordView } from "./record-view.ts";

const LIMIT_DEFAULT = 10_000;
const LIMIT_MAX = 10_000_000;

type Flags = NodeFlags & SearchFlags & { readonly limit: number };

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
  return command.action(async (flags: Flags) => {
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

async function search(session: NodeSession, flags: Flags): Promise<Found> {
  const fits = recordFilter(flags);
  const found: RecordView[] = [];
  for await (const record of readFrom(session, flags.since ?? null)) {
    if (!fits(record)) continue;
    if (found.length === flags.limit) return { found, isCut: true };
    found.push(record);
  }
  return { found, isCut: false };
}
