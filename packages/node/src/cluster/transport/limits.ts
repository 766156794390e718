/** Every limit of the peer network, with its unit and its default. */
import { badOption } from "./errors.ts";
import { PEER_FRAME_BYTES_MAX_DEFAULT, PEER_FRAME_BYTES_MAX_LEAST } from "./codec/frame.ts";

export type PeerLimits = Readonly<typeof DEFAULT_PEER_LIMITS>;

export const DEFAULT_PEER_LIMITS = {
  /** The largest frame, sent or received, before fragmentation (peer-frame-bytes-max). */
  frameBytesMax: PEER_FRAME_BYTES_MAX_DEFAULT,
  /**
   * The most bytes queued for one peer. Beyond it, `send` refuses and Raft resends later. One frame is always accepted
   * if only the socket holds data, so that the largest write gets through. Urgent frames, such as heartbeats and votes,
   * are counted separately.
   */
  queueBytesMax: 64 * 1024 * 1024,
  /**
   * Non-urgent data goes to the socket only while it holds less than this, because its contents delay every heartbeat and are encrypted
   * in one go.
   */
  socketBytesLow: 512 * 1024,
  /** The first redial delay, which doubles up to `reconnectDelayMaxMs`. Each wait is drawn from the upper half of the delay. */
  reconnectDelayMinMs: 20,
  reconnectDelayMaxMs: 1000,
  /** From the TCP connection to the peer's hello. */
  handshakeTimeoutMs: 5000,
  /** The TCP connection timeout, if the peer has other addresses to try. */
  connectTimeoutMs: 2000,
  /** The most concurrent inbound handshakes. Beyond it, one from the address with the most is closed. */
  pendingHandshakesMax: 64,
  /** A link is closed if data is queued and the peer reads nothing for this long. */
  stallTimeoutMs: 15_000,
  /** The idle time before TCP keepalive probes start. */
  keepAliveIdleMs: 10_000,
  /**
   * A link with an outdated certificate is renewed at a random moment within this time. A failed renewal is retried after the same
   * time.
   */
  linkRenewalMs: 10_000,
  /** The interval at which a joining node repeats its request on every link. */
  joinAskIntervalMs: 2000,
  /** The most nodes that may be asking to join at once. */
  askingNodesMax: 16,
  /** Multiplies the redial delay for a peer that is configured but unknown to the cluster. */
  unknownPeerDelayFactor: 10,
  /** The first delay between seed searches while a peer is missing. It doubles up to `searchDelayMaxMs`. */
  searchDelayMinMs: 100,
  searchDelayMaxMs: 5000,
  /** The most seed addresses that are queried concurrently. */
  inquiriesMax: 8,
  /** A link to another shard is closed, and its requests fail, when the other node has sent nothing for this long. */
  shardSilenceMs: 4000,
  /** A link between shards is closed after this time without a request. */
  shardIdleMs: 60_000,
  /** Nodes of other shards that may have a link to this node; more are refused. */
  shardLinksMax: 4096,
  /** The same message is logged at most once in this time. */
  repeatedLogIntervalMs: 5000,
};

/** @throws PeerError badOption */
export function checkPeerLimits(limits: PeerLimits): PeerLimits {
  for (const [name, value] of Object.entries(limits) as [keyof PeerLimits, number][]) {
    if (!Number.isSafeInteger(value) || value < 1) {
      throw badOption(`${name} must be a whole number of at least 1, not ${value}.`);
    }
  }
  if (limits.frameBytesMax < PEER_FRAME_BYTES_MAX_LEAST) {
    throw badOption(
      `frameBytesMax must be at least ${PEER_FRAME_BYTES_MAX_LEAST} bytes, not ${limits.frameBytesMax}.`,
    );
  }
  if (limits.reconnectDelayMaxMs < limits.reconnectDelayMinMs) {
    throw badOption("reconnectDelayMaxMs must not be less than reconnectDelayMinMs.");
  }
  if (limits.searchDelayMaxMs < limits.searchDelayMinMs) {
    throw badOption("searchDelayMaxMs must not be less than searchDelayMinMs.");
  }
  return limits;
}
