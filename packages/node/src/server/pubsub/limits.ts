/** A peer that has not replied within this time counts as stalled and is no longer waited for. */
export const PEER_REPLY_MS_MAX = 1_000;
/** The timeout grows by one millisecond per this many bytes. */
export const PEER_REPLY_BYTES_PER_MS: number = 10 * 1024;
/** A batch that has not reached a node of another shard by then is dropped. It covers the time to dial. */
export const SHARD_BATCH_TIMEOUT_MS = 5_000;
/** Messages are batched until the event loop has read its pending input, or until they reach this size. */
export const BATCH_BYTES_MAX: number = 1024 * 1024;
/** After a batch of at least this many messages, the next batch waits briefly for their publishers to publish again. */
export const GATHER_MESSAGES_MIN = 8;
/** The longest such wait. */
export const GATHER_MS_MAX = 3;
/** If fewer than half of the expected messages came, this many batches are sent without waiting. */
export const GATHER_PAUSE_BATCHES = 16;
/** How long messages from another node are held until this node has applied their publishers' earlier writes. */
export const HELD_MS_MAX = 1_000;
/** Beyond this many held bytes from one node, they are delivered without waiting. */
export const HELD_BYTES_MAX: number = 16 * 1024 * 1024;
/**
 * Hand-offs of remote messages per event loop tick, about 20 ms. A run of messages on one channel counts once per
 * subscriber.
 */
export const DELIVERIES_PER_TICK_MAX = 200_000;
/** Remote messages that may wait for delivery. Beyond this, they are delivered at once. */
export const DUE_BYTES_MAX: number = 64 * 1024 * 1024;

// The following intervals count maintenance ticks of 250 ms, so that a stall of this node does not use them up.

/** How often a node with subscribers asks the others what has been published. */
export const POSITION_POLL_TICKS = 4;
/** How long a message that is known to exist may take to arrive before it counts as missed. */
export const MESSAGE_GRACE_TICKS = 12;
/** A node that has not replied to this many polls counts as gone. */
export const SILENT_POLLS_MAX = 8;
/** A node reports the position of another publisher for this long after its last message. */
export const POSITION_REPORT_MS = 600_000;
/** The most positions that a node remembers. Each run of a publishing node has up to three. */
export const POSITIONS_MAX = 4096;
/** How often a node with subscribers checks that the other shards still have its counts, and retries a failed update. */
export const COUNT_CHECK_TICKS = 8;
/** The longest that a confirmation of SUBSCRIBE or UNSUBSCRIBE waits for the replication of the new count. */
export const COUNT_WAIT_TICKS = 5;
/** An update of subscriber counts takes no further names once it has this size. */
export const COUNT_UPDATE_BYTES: number = 256 * 1024;
/** A node of another shard loses its replicated counts after this many polls in which it was silent or had no subscribers. */
export const COUNT_POLLS_MAX = 3;
