/** The failure detector's counters since startup. */
import type { DropReason } from "./sealed-datagram.ts";

export interface ProbeCounters {
  sent: number;
  received: number;
  sendFailures: number;
  /** How often a flood has closed the port. */
  floods: number;
  readonly dropped: Record<DropReason | "tooMany", number>;
  /** How often a member has become suspected. */
  suspicions: number;
  /** How often the leader was given up before the election timeout. */
  leaderSuspicions: number;
}

export function createProbeCounters(): ProbeCounters {
  return {
    sent: 0,
    received: 0,
    sendFailures: 0,
    floods: 0,
    dropped: {
      malformed: 0,
      unknownSender: 0,
      unknownKey: 0,
      replayed: 0,
      forged: 0,
      tooMany: 0,
    },
    suspicions: 0,
    leaderSuspicions: 0,
  };
}
