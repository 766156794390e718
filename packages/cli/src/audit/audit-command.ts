/** `ferrite audit`: reads the audit logs of all nodes and verifies their files. */
import { Command } from "commander";
import type { World } from "../world.ts";
import { stopSignal } from "../stop-signal.ts";
import { askMembers, findMembers } from "../status/members.ts";
import { wholeNumber } from "../connection/connection-options.ts";
import { auditSearch } from "./audit-search.ts";
import { auditVerify } from "./audit-verify.ts";
import { AuditLogFollower } from "./audit-log-follower.ts";
import { connectionFlags, withNode, type NodeFlags } from "./node-options.ts";
import { readNewest } from "./read-records.ts";
import { mergeByTime, recordText, type RecordView } from "./record-view.ts";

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
