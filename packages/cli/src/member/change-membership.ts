/** Requests a membership change and waits for its outcome. */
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
  /** In seconds. */
  readonly waitTimeout: number;
}

/** A joining node may have to be started first, and must receive all data. */
const WAIT_SECONDS_DEFAULT = 600;
const WAIT_SECONDS_MAX = 86_400;
const POLL_MS = 250;
/** The command fails when no node has replied for this long, which exceeds a leader change. */
const SILENCE_MS_MAX = 15_000;
/** A node that knows no leader or does not know the change for this long may be partitioned, so the next node is asked. */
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
 * Sends the request, which the node acknowledges once the cluster has accepted or refused it, and prints the progress.
 * @throws CliError "refused" with the reason; "unreachable" on timeout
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
  /** The members before the change. */
  readonly members: readonly Member[];
}

/** Polls until the change is over. It fails over to other nodes, because the change may remove the one that accepted it. */
async function follow(following: Following, taken: ChangeReport): Promise<ChangeReport> {
  const { world, flags, members } = following;
  const targets = [flags, ...members.map((member) => member.flags)];
  let target = 0;
  const endMs = Date.now() + flags.waitTimeout * 1000;
  let printed = "";
  let heardMs = Date.now();
  /** The number of consecutive failed polls. */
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
      const report = await withSession(world, targets[target] ?? flags, readMembership);
      heardMs = Date.now();
      silent = 0;
      const now = report.change;
      const knowsIt = now !== null && now.id >= taken.id;
      if (knowsIt && report.members.some(({ leader }) => leader)) upToDateMs = heardMs;
      if (heardMs - upToDateMs > BEHIND_MS_MAX) {
        target = (target + 1) % targets.length;
        upToDateMs = heardMs;
      }
      if (!knowsIt) continue;
      if (now.id > taken.id) return outcomeByMembers(change, report.members);
      change = now;
      const line = progressLine(report, change);
      if (line !== printed && !flags.json && !isOver(change)) world.complain(line);
      printed = line;
    } catch (error) {
      const isSilence = error instanceof CliError && error.code === "unreachable";
      silent += 1;
      const areAllSilent = silent >= targets.length && Date.now() - heardMs > SILENCE_MS_MAX;
      if (!isSilence || areAllSilent) throw error;
      target = (target + 1) % targets.length;
    }
  }
  return change;
}

const NOT_DONE =
  "another change superseded this one, and the membership differs from what was requested";

/** Infers the outcome of a superseded change from the members, because nodes remember only the latest change. */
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
