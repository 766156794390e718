/** `ferrite audit tail`: the newest records of all nodes, and what comes. */
import { Command } from "commander";
import { CliError } from "../errors.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import { pause, stopSignal } from "../stop-signal.ts";
import type { World } from "../world.ts";
import { askMembers, findMembers, type Member } from "../status/members.ts";
import { wholeNumber } from "../connection/connection-options.ts";
import { connectionFlags, withNode, type NodeFlags } from "./node-options.ts";
import { hasRecord, readFollowing, readNewest } from "./read-records.ts";
import { mergeByTime, recordText, type RecordView } from "./record-view.ts";

interface Flags extends NodeFlags {
  readonly lines: number;
  readonly follow: boolean;
}

const LINES_MAX = 1000;
/** A node that can not be reached is asked again after this. */
const RETRY_DELAY_MS = 1000;

type Place = Pick<RecordView, "sequence" | "chain">;

const BEGINNING: Place = { sequence: 0, chain: "" };

/** `finish` takes the exit status: 1 when a node could not be asked. */
export function auditTail(world: World, finish: (code: number) => void): Command {
  return withNode(new Command("tail"))
    .description("show the newest records of all nodes, by time")
    .option("-n, --lines <count>", "of each node", wholeNumber(LINES_MAX), 20)
    .option("-f, --follow", "go on with what comes, until interrupted", false)
    .action(async (flags: Flags) => {
      const show = (record: RecordView): void =>
        world.print(flags.json ? record.line : recordText(record, world.style));
      const members = await findMembers(world, connectionFlags(flags));
      const { results, silent } = await askMembers(world, members, (session) =>
        readNewest(session, flags.lines),
      );
      for (const record of mergeByTime(results.map(({ result }) => result))) show(record);
      for (const reason of silent) world.complain(`ferrite: not asked: ${reason}`);
      if (!flags.follow) return finish(silent.length > 0 ? 1 : 0);
      const last = new Map(
        results.map(({ member, result }) => [member.name, result.at(-1) ?? BEGINNING]),
      );
      const stop = stopSignal(world);
      await Promise.all(
        members.map((member) =>
          follow({ world, member, show, stop, after: last.get(member.name) ?? null }),
        ),
      );
      return finish(0);
    });
}

interface Following {
  readonly world: World;
  readonly member: Member;
  readonly show: (record: RecordView) => void;
  readonly stop: AbortSignal;
  /** The last record that was shown; null when this member was never reached. */
  readonly after: Place | null;
}

/** Until the signal. A node that goes and comes back is gone on with where it was left, as far as it keeps its records. */
async function follow(following: Following): Promise<void> {
  const { world, member, stop } = following;
  const place = { after: following.after };
  let lastComplaint = "";
  while (!stop.aborted) {
    try {
      await withSession(world, member.flags, (session) => followSession(session, following, place));
    } catch (error) {
      if (stop.aborted) return;
      if (!(error instanceof CliError)) throw error;
      if (error.message !== lastComplaint)
        world.complain(`ferrite: ${member.name}: ${error.message}`);
      lastComplaint = error.message;
      await pause(RETRY_DELAY_MS, stop);
    }
  }
}

async function followSession(
  session: NodeSession,
  { world, member, show, stop }: Following,
  place: { after: Place | null },
): Promise<void> {
  const close = (): void => session.close();
  stop.addEventListener("abort", close, { once: true });
  try {
    const newest = (await readNewest(session, 1)).at(-1) ?? BEGINNING;
    place.after ??= newest;
    const isOtherChain = place.after !== BEGINNING && newest.chain !== place.after.chain;
    if (isOtherChain && !(await hasRecord(session, place.after))) {
      world.complain(`ferrite: ${member.name} has a new trail, which is shown from its beginning`);
      place.after = BEGINNING;
    }
    while (!stop.aborted) {
      // Well within the time that an answer may take.
      const waitMs = Math.max(1, Math.floor(member.flags.timeout / 2));
      for (const record of await readFollowing(session, place.after.sequence, waitMs)) {
        const missed = record.sequence - place.after.sequence - 1;
        if (missed > 0 && record.chain === place.after.chain) {
          world.complain(
            `ferrite: ${member.name}: ${missed} records before ${record.sequence} were gone before they were read (audit-keep-files)`,
          );
        }
        show(record);
        place.after = record;
      }
    }
  } finally {
    stop.removeEventListener("abort", close);
  }
}
