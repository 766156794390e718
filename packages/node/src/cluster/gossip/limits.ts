/** The size and rate limits of gossip. */
import type { Rate } from "../../platform/os/token-bucket.ts";

/** The number of neighbors to which a message is forwarded, which also bounds the duplicates that a member receives. */
export const MESH_DEGREE = 4;

/** A longer message is never sent, and is dropped on receipt. */
export const PAYLOAD_BYTES_MAX = 1024;

/** The limit on suspicions in one message. A member that suspects more is probably partitioned itself. */
export const SUSPECTED_MAX = 32;

/** The rate limit per author. Excess messages are dropped and not forwarded. */
export const AUTHOR_MESSAGES: Rate = { burst: 20, perSecond: 4 };

/**
 * The rate limits per neighbor, for its own and forwarded messages together. A neighbor that exceeds them is
 * disconnected before any signature is checked. Honest members stay far below, because most copies of a message arrive
 * over other links.
 */
export const NEIGHBOUR_MESSAGES: Rate = { burst: 300, perSecond: 60 };
export const NEIGHBOUR_BYTES: Rate = { burst: 256 * 1024, perSecond: 48 * 1024 };
/** How long a neighbor is banned after exceeding those limits. */
export const FLOOD_PENALTY_MS = 30_000;
