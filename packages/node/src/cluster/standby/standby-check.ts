/**
 * Before a node begins or resumes serving, it asks its standby whether that has been promoted. Its former quorum may have returned
 * with it, and would acknowledge writes that the promoted cluster never gets.
 */
import { standbyMembers } from "../../engine/membership/regions.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { MemberView } from "../replica/replica-view.ts";

/** How long a node waits for a standby that does not reply. The primary region must be able to serve without its standby. */
export const STANDBY_WAIT_MS = 5000;
const RETRY_MS = 200;

/** A node is `leaving` from when it holds an order or a vote to replace this cluster. */
export type StandbyReply = "stays" | "leaving" | "silent";

export interface StandbyCheckPorts {
  members(): readonly MemberView[];
  /** Stops this node if the reply shows a finished promotion. */
  ask(member: MemberView): Promise<StandbyReply>;
  readonly logger: ServerLogger;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
}

/** Returns false if the cluster has no standby. Otherwise it calls `done` later, when the node may serve. */
export function checkStandby(ports: StandbyCheckPorts, done: () => void): boolean {
  const { logger, signal } = ports;
  const members = ports.members();
  const known = standbyMembers(members);
  // A promoted node refuses the link on which it would announce its region.
  const asked = members.filter(
    (member) => known.includes(member) || (member.learner && member.location === undefined),
  );
  if (asked.length === 0) return false;
  const staying = new Set<MemberView>();
  const leaving = new Set<MemberView>();
  let isOver = false;
  let hasWarned = false;
  const finish = (): void => {
    isOver = true;
    clearTimeout(timer);
    if (!signal.aborted) done();
  };
  const giveUp = (): void => {
    const silent = asked.filter((member) => !staying.has(member)).map(({ name }) => name);
    logger.warn(
      { silent },
      "the standby does not reply, so this node serves; stop it if the standby has been promoted",
    );
    finish();
  };
  let timer = setTimeout(giveUp, STANDBY_WAIT_MS).unref();
  const ask = async (member: MemberView): Promise<void> => {
    const reply = await ports.ask(member);
    if (isOver || signal.aborted) return;
    if (reply === "stays") {
      staying.add(member);
      leaving.delete(member);
    } else {
      setTimeout(() => void ask(member), RETRY_MS).unref();
    }
    if (reply === "leaving") {
      leaving.add(member);
      clearTimeout(timer);
      timer = setTimeout(giveUp, STANDBY_WAIT_MS).unref();
      if (!hasWarned) {
        logger.warn(
          { node: member.name },
          "the standby is being promoted, so this node does not serve; finish the promotion, or stop the standby to abandon it",
        );
      }
      hasWarned = true;
    }
    // A promotion needs the votes of a majority, so one of these nodes would know of it.
    if (leaving.size === 0 && 2 * staying.size > asked.length) finish();
  };
  for (const member of asked) void ask(member);
  return true;
}
