/** Every limit and rate of the pings between members, with its unit. */

/** So often a node pings another one, in turn: what it costs does not grow with the cluster. */
export const TURN_MS = 400;
/** Whose link speaks is passed over, but for one ping so often: it shows how long answers take. */
export const ACQUAINTANCE_MS = 4000;
/** A member that has answered fewer times is pinged at every turn: until then nobody knows when it is late. */
export const ACQUAINTED_ANSWERS = 4;
/** So many of them at once. */
export const NEWCOMERS_PER_TURN = 4;
/**
 * A member whose link was speaking is pinged out of turn when nothing came for so many heartbeats, as they are sent while nothing
 * happens. A leader is looked after sooner (cluster/replica/idle-schedule.ts).
 */
export const LINK_QUIET_HEARTBEATS = 2.5;
/** A ping that is not answered is repeated after the usual time of an answer, and after this at the earliest. */
export const REPEAT_MS_MIN = 25;
/** For so long; then its turns have to do. */
export const REPEATS_FOR_MS = 1000;
/** While an answer is outstanding it is looked at so often whether it is late. */
export const LOOK_MS = 15;
/** A timer that comes so much too late shows that this node stood still: no silence of the others. */
export const OWN_PAUSE_MS = 10;

/** An answer is late when only one in 10^8 took as long so far. */
export const PHI_MAX = 8;
/** Answers vary by so much at least, however even they were. */
export const DEVIATION_MS_MIN = 15;
/** What answers take before there were any. */
export const FIRST_RESPONSE_MS = 50;
/** The last answers of a member that are remembered. */
export const RESPONSES_KEPT = 50;
/** An answer that took longer came after an outage: it says nothing of what is usual. */
export const RESPONSE_MS_MAX = 300;

/** A member is shown as suspected when it was silent for so long; whoever leads is given up by it earlier (prober.ts). */
export const SUSPECTED_AFTER_MS = 250;
/** The same for a member that was never heard since this node's start, and has no link. */
export const UNSEEN_MS = 1000;
/** So many others are asked at first whether they reach a silent member. */
export const ASKED_MIN = 4;
/** So many of them have to say no before it counts as failed, or a majority with this node where that is fewer. */
export const AGREEING_MAX = 3;
/** A follower gives its leader up after this part of the election timeout at the earliest. */
export const ELECTION_TIMEOUT_PART: number = 1 / 3;

/** The busy thread checks the main thread at this interval, so the first notice leaves within twice this time. */
export const BUSY_CHECK_MS = 20;
/** The interval between busy notices. Those of 63 members stay below `DATAGRAMS_PER_SECOND_MAX`. */
export const BUSY_NOTICE_MS = 40;

/** Members whose links work and who answer no datagram for so long are spoken of in the log. */
export const BLOCKED_AFTER_MS = 15_000;

/** More in one second, from whomever, and the port is closed for the rest of it. */
export const DATAGRAMS_PER_SECOND_MAX = 2000;
/** A port that could not be opened is tried again after this. */
export const REOPEN_MS = 5000;
/** More from one member in a second are not looked at. */
export const MEMBER_DATAGRAMS_PER_SECOND_MAX = 200;
/** Datagrams of one sender may overtake each other by so many. */
export const REPLAY_WINDOW = 64;

/** A new key so often, besides those of new leaders and of removals. */
export const KEY_INTERVAL_MS: number = 60 * 60 * 1000;
/** A member is told the key again so often: it may have been lost with a link. */
export const KEY_REPEAT_MS = 10_000;
/** A new key is sealed with only after the others had so long to get it. */
export const KEY_SETTLE_MS = 1000;
/** What is sealed under an older key opens for so long after the newer one came; whoever was removed knows the older one. */
export const KEY_KEPT_MS = 2500;
/** Keys that are kept at once. */
export const KEYS_MAX = 4;
/** How often addresses of host names are looked up again, for a member that does not answer. */
export const LOOKUP_INTERVAL_MS = 5000;
