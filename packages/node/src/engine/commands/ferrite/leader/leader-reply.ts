/** What the leader says to a wish, in the words of a reply. */
import type { LeadershipOutcome } from "../../views/leadership-control.ts";
import type { Reply } from "../../../resp/reply.ts";

const ERRORS: Readonly<Record<Exclude<LeadershipOutcome, "accepted">, string>> = {
  notLeader: "CLUSTERDOWN no leader responded; leadership is unchanged",
  timeout: "CLUSTERDOWN no leader responded; leadership is unchanged",
  nobody: "REFUSED no voter can take over: no eligible target is in contact with the leader",
  underWay:
    "REFUSED a leadership transfer is already in progress; cancel it with FERRITE.LEADER CANCEL",
  nothing: "REFUSED no leadership transfer is in progress",
  stays: "REFUSED the target node did not take over in time; the leader is unchanged",
};

export function replyOutcome(reply: Reply, outcome: LeadershipOutcome): void {
  if (outcome === "accepted") reply.ok();
  else reply.error(ERRORS[outcome]);
}
