/** What the pings between members count, from the start on. */
import type { DropReason } from "./sealed-datagram.ts";

export interface ProbeCounters {
  sent: number;
  received: number;
  sendFailures: number;
  /** Times that the port was closed for the rest of a second. */
  floods: number;
  readonly dropped: Record<DropReason | "tooMany", number>;
  /** Members that did not answer any more. */
  suspicions: number;
  /** Times that the leader was given up before the election timeout. */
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
