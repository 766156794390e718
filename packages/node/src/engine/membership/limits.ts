/** Limits of membership. Times are in milliseconds. */

/** Maximum members of a Raft group, including joining ones. */
export const MEMBERS_MAX = 64;
/** Removed node IDs that are remembered. Beyond this, the oldest is forgotten. */
export const REMOVED_MEMBERS_MAX = 256;
/** Maximum pending join requests. */
export const JOINERS_MAX = 16;
/** A join request that is not refreshed expires after this time. */
export const JOINER_KEPT_MS = 60_000;
export const ALARMS_MAX = 64;
/** A change is cancelled if its node has not asked to join within this time. */
export const WAIT_FOR_JOINER_MS = 3_600_000;
/** A change is cancelled if the joining node is unreachable for this long. */
export const ABSENT_JOINER_MS = 600_000;
/** The maximum lag of a learner that an operator promotes. */
export const PROMOTE_LAG_ENTRIES_MAX = 1000;
/** Leadership transfers that a departing leader attempts before it removes itself. */
export const TRANSFER_ATTEMPTS_MAX = 3;
/** The time that a running node gets to learn of its removal and of the outcomes of its clients' blocking writes. */
export const DEPARTURE_NOTICE_MS = 500;

export const NAME_LENGTH_MAX = 253;
export const ADDRESS_LENGTH_MAX = 300;
export const VERSION_LENGTH_MAX = 64;
export const REASON_LENGTH_MAX = 500;
export const ALARM_KIND_LENGTH_MAX = 32;

export const PRIORITY_MAX = 100;
export const PRIORITY_DEFAULT = 50;

/** How long a leader waits for unreachable members before it raises the feature level to that of the previous release. */
export const RAISE_WAIT_MS = 1000;
