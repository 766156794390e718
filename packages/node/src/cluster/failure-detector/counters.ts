/** The failure detector's counters since startup. */
import type { DropReason } from "./sealed-datagram.ts";

export class ProbeCounters {
  sent = 0;
  received = 0;
  sendFailures = 0;
  /** How often a flood has closed the port. */
  floods = 0;
  readonly dropped: Record<DropReason | "tooMany", number> = {
    malformed: 0,
    unknownSender: 0,
    unknownKey: 0,
    replayed: 0,
    forged: 0,
    tooMany: 0,
  };
  /** How often a member has become suspected. */
  suspicions = 0;
  /** How often the leader was given up before the election timeout. */
  leaderSuspicions = 0;
}
