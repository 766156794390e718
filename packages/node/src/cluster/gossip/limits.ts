/** Every limit of gossip, with its unit. */
import type { Rate } from "../../platform/os/token-bucket.ts";

/** Neighbours along whom others' messages are passed on: so many copies of each come in, or fewer. */
export const MESH_DEGREE = 4;

/** A longer message is dropped, and none is written. */
export const PAYLOAD_BYTES_MAX = 1024;

/** Members that one message can hold under suspicion; who suspects more is cut off itself. */
export const SUSPECTED_MAX = 32;

/** What one member may say. More is dropped, and not passed on. */
export const AUTHOR_MESSAGES: Rate = { burst: 20, perSecond: 4 };

/**
 * What one neighbour may send, its own and others' messages together. Who sends more is hung up on before a signature is
 * checked. Members that keep to the limit above stay far below, as most copies of a message come over other links.
 */
export const NEIGHBOUR_MESSAGES: Rate = { burst: 300, perSecond: 60 };
export const NEIGHBOUR_BYTES: Rate = { burst: 256 * 1024, perSecond: 48 * 1024 };
/** Who was hung up on for that is not connected with again for so long. */
export const FLOOD_PENALTY_MS = 30_000;
