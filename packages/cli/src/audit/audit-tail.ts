/** `ferrite audit tail`: the newest records of all nodes, and what comes. */
import { Command } from "commander";
import { stopSignal } from "../stop-signal.ts";
import type { World } from "../world.ts";
import { askMembers, findMembers } from "../status/members.ts";
import { wholeNumber } from "../connection/connection-options.ts";
import { FollowedTrails } from "./followed-trails.ts";
import { connectionFlags, withNode, type NodeFlags } from "./node-options.ts";
import { readNewest } from "./read-records.ts";
import { mergeByTime, recordText, type RecordView } from "./record-view.ts";

interface Flags extends NodeFlags {
  readonly lines: number;
  readonly follow: boolean;
}

const LINES_MAX = 1000;

/** `finish` takes the exit status: 1 when a node could not be asked. */
export function auditTail(world: World, finish: (code: number) => void): Command {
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
      await new FollowedTrails({ world, members, show, stop: stopSignal(world) }).run(shown);
      return finish(0);
    });
}
