/** Asks a node for a change of the membership and follows it to its end. */
import { setTimeout as pause } from "node:timers/promises";
import type { Command } from "commander";
import {
  withConnection,
  type ConnectionFlags,
  wholeNumber,
} from "../connection/connection-options.ts";
import { withSession } from "../connection/operator-login.ts";
import { CliError } from "../errors.ts";
import { findMembers, type Member } from "../status/members.ts";
import type { World } from "../world.ts";
import {
  askChange,
  readMembership,
  type ChangeReport,
  type MemberReport,
} from "./member-report.ts";
import { describeChange, isOver, progressLine } from "./render-members.ts";

export interface ChangeFlags extends ConnectionFlags {
  readonly wait: boolean;
  /** Seconds. */
  readonly waitTimeout: number;
}

/** A node that is to join may have to be started first, and gets all of the data. */
const WAIT_SECONDS_DEFAULT = 600;
const WAIT_SECONDS_MAX = 86_400;
const POLL_MS = 250;
/** A cluster that changes its leader says nothing for a while. */
const SILENCE_MS_MAX = 15_000;
/** A node that knows no leader for so long, or nothing of the change, may be cut off: the next one is asked. */
const BEHIND_MS_MAX = 5000;

const WAITING = `
The command shows progress and waits until the change is complete. Interrupting the command does not stop the change:
\`ferrite member list\` shows it, and \`ferrite member cancel\` cancels it.`;

/** Adds the options that all changes share. */
export function withChange(command: Command): Command {
  return withConnection(command)
    .option("--no-wait", "return as soon as the cluster has accepted the change")
    .option(
      "--wait-timeout <seconds>",
      "stop waiting after this time; the change continues",
      wholeNumber(WAIT_SECONDS_MAX),
      WAIT_SECONDS_DEFAULT,
    )
    .addHelpText("after", WAITING);
}

/**
 * Sends the request, which the node answers when the cluster has taken or refused it, and tells how it goes on.
 * @throws CliError "refused" with the reason; "unreachable" when it is not over in time
 */
export async function changeMembership(
  world: World,
  flags: ChangeFlags,
  words: readonly string[],
): Promise<void> {
  const members = flags.wait ? await findMembers(world, flags) : [];
  const taken = await withSession(world, flags, (session) => askChange(session, words));
  const over = flags.wait ? await follow({ world, flags, members }, taken) : taken;
  if (flags.json) world.print(JSON.stringify(over, null, 2));
  else if (!isOver(over)) world.print(`${describeChange(over)}: accepted`);
  else if (over.phase === "done") world.print(`${describeChange(over)}: done`);
  if (isOver(over) && over.phase !== "done") {
    throw new CliError("refused", `${describeChange(over)}: ${over.reason ?? over.phase}`);
  }
}

interface Following {
  readonly world: World;
  readonly flags: ChangeFlags;
  /** As they were before the change. */
  readonly members: readonly Member[];
}

/** Looks again and again until the change is over. The node that took it may be the one that goes: another is asked then. */
async function follow(following: Following, taken: ChangeReport): Promise<ChangeReport> {
  const { world, flags, members } = following;
  const places = [flags, ...members.map((member) => member.flags)];
  let place = 0;
  const endMs = Date.now() + flags.waitTimeout * 1000;
  let told = "";
  let heardMs = Date.now();
  /** Nodes that were asked in vain since then. */
  let silent = 0;
  let upToDateMs = Date.now();
  let change = taken;
  while (!isOver(change)) {
    if (Date.now() > endMs) {
      throw new CliError(
        "unreachable",
        `${describeChange(change)} is not complete after ${flags.waitTimeout} s and continues: ` +
          "`ferrite member list` shows its progress",
      );
    }
    await pause(POLL_MS);
    try {
      const report = await withSession(world, places[place] ?? flags, readMembership);
      heardMs = Date.now();
      silent = 0;
      const now = report.change;
      const knowsIt = now !== null && now.id >= taken.id;
      if (knowsIt && report.members.some(({ leader }) => leader)) upToDateMs = heardMs;
      if (heardMs - upToDateMs > BEHIND_MS_MAX) {
        place = (place + 1) % places.length;
        upToDateMs = heardMs;
      }
      if (!knowsIt) continue;
      if (now.id > taken.id) return outcomeByMembers(change, report.members);
      change = now;
      const line = progressLine(report, change);
      if (line !== told && !flags.json && !isOver(change)) world.complain(line);
      told = line;
    } catch (error) {
      const isSilence = error instanceof CliError && error.code === "unreachable";
      silent += 1;
      const areAllSilent = silent >= places.length && Date.now() - heardMs > SILENCE_MS_MAX;
      if (!isSilence || areAllSilent) throw error;
      place = (place + 1) % places.length;
    }
  }
  return change;
}

const NOT_DONE =
  "another change superseded this one, and the membership differs from what was requested";

/** How a change has ended whose place a later one has taken: nodes remember the last one only, but the members tell. */
export function outcomeByMembers(
  change: ChangeReport,
  members: readonly MemberReport[],
): ChangeReport {
  return isDone(change, members)
    ? { ...change, phase: "done", reason: null }
    : { ...change, phase: "cancelled", reason: NOT_DONE };
}

function isDone(change: ChangeReport, members: readonly MemberReport[]): boolean {
  const { kind, name, newcomer, targetId, replacedId } = change;
  const has = (wanted: string, ...roles: readonly string[]): boolean =>
    members.some((member) => member.name === wanted && roles.includes(member.role));
  const isGone = (id: string | null): boolean => members.every((member) => member.id !== id);
  switch (kind) {
    case "remove":
      return isGone(targetId);
    case "promote":
      return has(name, "voter");
    case "demote":
      return has(name, "learner");
    default:
      return has(newcomer ?? name, "voter", "learner") && isGone(replacedId);
  }
}
