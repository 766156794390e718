/** A node that has not answered by then is not waited for: its process or its machine stands still. */
export const ANSWER_MS_MAX = 1_000;
/** What is large takes longer: so many bytes get a millisecond more. */
export const ANSWER_BYTES_PER_MS: number = 10 * 1024;
/** A batch that has not reached a node of another shard by then is dropped. It covers the time to dial. */
export const SHARD_BATCH_TIMEOUT_MS = 5_000;
/** Messages are gathered until the event loop has taken in what has come, or until they are this large. */
export const BATCH_BYTES_MAX: number = 1024 * 1024;
/** From so many messages at a time on, those who have published them are waited for. */
export const GATHER_MESSAGES_MIN = 8;
/** But not longer than this. */
export const GATHER_MS_MAX = 3;
/** After a wait for which less than half have come so many batches go at once. */
export const GATHER_PAUSE_BATCHES = 16;
/** Messages wait for the log to be applied up to what their publishers had written; not longer than this. */
export const HELD_MS_MAX = 1_000;
/** And not when there are more of one node than this. */
export const HELD_BYTES_MAX: number = 16 * 1024 * 1024;
/** So often subscribers are given something of other nodes at a time: some 20 ms. A run of messages on one channel counts once for each. */
export const HANDOUTS_PER_TURN_MAX = 200_000;
/** So much of other nodes may wait for its turn; what is beyond is delivered at once. */
export const DUE_BYTES_MAX: number = 64 * 1024 * 1024;
