/** `ferrite history`, `ferrite show` and `ferrite undo`: who has changed a key, what its value was, and how to get that back. */
import { Command } from "commander";
import { wholeNumber } from "../connection/connection-options.ts";
import { badArgument } from "../errors.ts";
import { readTime } from "../terminal/time-option.ts";
import type { Finish, World } from "../world.ts";
import {
  readId,
  withFilters,
  withHistorySource,
  withOffline,
  type HistoryFlags,
  type RequestId,
} from "./history-options.ts";
import type { ListFlags } from "./list-requests.ts";
import type { Timeline } from "./timeline.ts";
import type { UndoFlags } from "./undo-plan.ts";

const LIMIT_DEFAULT = 1000;
const LIMIT_MAX = 100_000;

const HISTORY_NOTES = `
Each row is one request that has changed a selected key, or an expiry or eviction. The last line says which time the history covers.
The exit status is 2 if that lacks a part of the time since --since, or has a gap.

Examples:
  $ ferrite history cust:42 --since 2h
  $ ferrite history --match 'cust:*' --by batch --archive /backups/`;

const SHOW_NOTES = `
The exit status is 1 if the key did not exist then.

Examples:
  $ ferrite show cust:42 --at 14:02 --archive /backups/`;

const UNDO_NOTES = `
Each key gets the value and expiry that it had before the request, and a key that the request has created is deleted. A key that
has changed again is listed and left alone, unless you pass --overwrite. The exit status is then 2.

With --since instead of a request, the command reverts what the user of --by has done. Without --by, it brings back the keys of
--match that were deleted, and with --overwrite it returns all of them to their values at that time.

The user also needs permission to write the keys, and to run FERRITE.IMPORT and RESTORE.

Examples:
  $ ferrite undo 48211.3 --dry-run
  $ ferrite undo 48211.3 --archive /backups/
  $ ferrite undo --since 14:02 --by batch
  $ ferrite undo --since 14:02 --match 'cust:*' --overwrite`;

/** The replay code is slow to load, so it is imported late. */
async function withTimeline(
  world: World,
  flags: HistoryFlags,
  work: (timeline: Timeline) => Promise<number>,
): Promise<number> {
  const { withCliErrors } = await import("../backup/backup-problem.ts");
  const timelines = await import("./timeline.ts");
  return withCliErrors(async () => {
    await using timeline = await timelines.Timeline.open(world, flags);
    return await work(timeline);
  });
}

export function historyCommand(world: World, finish: Finish): Command {
  const command = withFilters(new Command("history").argument("[key]", "only this key"))
    .option("--values", "also print the arguments of each request, and the text of its script")
    .option(
      "--limit <number>",
      "print at most this many of the newest requests",
      wholeNumber(LIMIT_MAX),
      LIMIT_DEFAULT,
    );
  return withHistorySource(withOffline(command))
    .description("list the requests that have changed keys, with their users")
    .addHelpText("after", HISTORY_NOTES)
    .action(async (key: string | undefined, flags: ListFlags) => {
      const { listRequests } = await import("./list-requests.ts");
      finish(await withTimeline(world, flags, (timeline) => listRequests(timeline, key, flags)));
    });
}

export function showCommand(world: World, finish: Finish): Command {
  const command = new Command("show")
    .argument("<key>")
    .requiredOption("--at <time>", "the time of the value", readTime);
  return withHistorySource(withOffline(command))
    .description("print the value that a key had at an earlier time")
    .addHelpText("after", SHOW_NOTES)
    .action(async (key: string, flags: HistoryFlags & { readonly at: number }) => {
      const { showValue } = await import("./show-value.ts");
      finish(await withTimeline(world, flags, (timeline) => showValue(timeline, key, flags)));
    });
}

export function undoCommand(world: World, finish: Finish): Command {
  const command = withFilters(
    new Command("undo").argument("[request]", "a request from `ferrite history`", readId),
  )
    .option("--dry-run", "list the keys, and change nothing")
    .option("--overwrite", "also revert the keys that have changed again");
  return withHistorySource(command)
    .description("give keys the values that they had before a request or a time")
    .addHelpText("after", UNDO_NOTES)
    .action(async (id: RequestId | undefined, flags: UndoFlags) => {
      const { since, until, by, match } = flags;
      if (id !== undefined && (since ?? until ?? by) !== undefined)
        throw badArgument("a request cannot be combined with --since, --until or --by");
      if (id === undefined && (since === undefined || (by ?? match) === undefined))
        throw badArgument(
          "name a request from `ferrite history`, or pass --since with --by or --match",
        );
      const { undo } = await import("./undo.ts");
      finish(await withTimeline(world, flags, (timeline) => undo(timeline, id, flags)));
    });
}
