/** The limits and intervals of the failure detector. */

/** A node pings one member per interval, in rotation, so the cost does not grow with the cluster. */
export const TURN_MS = 400;
/** A member with an active link is skipped, except for one ping per interval that measures its response time. */
export const ACQUAINTANCE_MS = 4000;
/** A member with fewer replies is pinged at every turn, because its response time is not yet known well enough. */
export const ACQUAINTED_ANSWERS = 4;
/** The limit on such additional pings per turn. */
export const NEWCOMERS_PER_TURN = 4;
/**
 * A member whose link was active is pinged out of turn after this many idle heartbeat intervals of silence. A leader is probed sooner
 * (cluster/replica/rounds/ticks.ts).
 */
export const LINK_QUIET_HEARTBEATS = 2.5;
/** An unanswered ping is repeated after the usual response time, but no sooner than this. */
export const REPEAT_MS_MIN = 25;
/** Pings are repeated for this long. Afterwards the member is pinged only in its turn. */
export const REPEATS_FOR_MS = 1000;
/** The interval between checks while a reply is outstanding. */
export const LOOK_MS = 15;
/** A timer that is later than this indicates a local stall, which does not count as silence of the other members. */
export const OWN_PAUSE_MS = 10;

/** The phi threshold: a reply is late when only one in 10^8 would take as long. */
export const PHI_MAX = 8;
/** The lower bound of the standard deviation of response times. */
export const DEVIATION_MS_MIN = 15;
/** The assumed response time before the first sample. */
export const FIRST_RESPONSE_MS = 50;
/** The number of response times kept per member. */
export const RESPONSES_KEPT = 50;
/** A slower reply indicates an outage, and is not used as a sample. */
export const RESPONSE_MS_MAX = 300;

/** A late member is reported as suspected after this much silence. A leader may be given up earlier (prober.ts). */
export const SUSPECTED_AFTER_MS = 250;
/** A member without a link and without usable response times counts as late after this long. */
export const UNSEEN_MS = 1000;
/** The number of members that are first asked to probe a silent one. */
export const ASKED_MIN = 4;
/** A member counts as failed once this many others cannot reach it, or fewer if they form a majority with this node. */
export const AGREEING_MAX = 3;
/** A follower gives up its leader no sooner than this share of the election timeout. */
export const ELECTION_TIMEOUT_PART: number = 1 / 3;

/** The busy thread checks the main thread at this interval, so the first notice leaves within twice this time. */
export const BUSY_CHECK_MS = 20;
/** The interval between busy notices. Those of 63 members stay below `DATAGRAMS_PER_SECOND_MAX`. */
export const BUSY_NOTICE_MS = 40;

/** A member that has a link but replies to no ping for this long is logged as blocked. */
export const BLOCKED_AFTER_MS = 15_000;

/** Beyond this rate from all senders together, the port closes for the rest of the second. */
export const DATAGRAMS_PER_SECOND_MAX = 2000;
/** The retry interval for a port that could not be opened. */
export const REOPEN_MS = 5000;
/** Datagrams from one member beyond this rate are dropped. */
export const MEMBER_DATAGRAMS_PER_SECOND_MAX = 200;
/** How far one sender's datagrams may be reordered. */
export const REPLAY_WINDOW = 64;

/** The key rotation interval. A new leader or a removed member also causes a rotation. */
export const KEY_INTERVAL_MS: number = 60 * 60 * 1000;
/** The key is resent at this interval, because a broken link may have lost it. */
export const KEY_REPEAT_MS = 10_000;
/** A new key is used for encryption only after the other members have had this long to receive it. */
export const KEY_SETTLE_MS = 1000;
/** An old key is accepted for only this long after its successor arrives, because removed members know it. */
export const KEY_KEPT_MS = 2500;
export const KEYS_MAX = 4;
/** The minimum interval between DNS lookups for a member that does not reply. */
export const LOOKUP_INTERVAL_MS = 5000;
