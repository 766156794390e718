/** Every limit of the peer network, with its unit and its default. */
import { PeerError } from "./errors.ts";
import { PEER_FRAME_BYTES_MAX_DEFAULT, PEER_FRAME_BYTES_MAX_LEAST } from "./codec/frame.ts";

export interface PeerLimits {
  /** The largest frame, sent or received, before fragmentation (peer-frame-bytes-max). */
  readonly frameBytesMax: number;
  /**
   * The most bytes queued for one peer. Beyond it, `send` refuses and Raft resends later. One frame is always accepted
   * if only the socket holds data, so that the largest write gets through. Urgent frames, such as heartbeats and votes,
   * are counted separately.
   */
  readonly queueBytesMax: number;
  /**
   * Non-urgent data goes to the socket only while it holds less than this, because its contents delay every heartbeat and are encrypted
   * in one go.
   */
  readonly socketBytesLow: number;
  /** The first redial delay, which doubles up to `reconnectDelayMaxMs`. Each wait is drawn from the upper half of the delay. */
  readonly reconnectDelayMinMs: number;
  readonly reconnectDelayMaxMs: number;
  /** From the TCP connection to the peer's hello. */
  readonly handshakeTimeoutMs: number;
  /** The TCP connection timeout, if the peer has other addresses to try. */
  readonly connectTimeoutMs: number;
  /** The most concurrent inbound handshakes. Beyond it, one from the address with the most is closed. */
  readonly pendingHandshakesMax: number;
  /** A link is closed if data is queued and the peer reads nothing for this long. */
  readonly stallTimeoutMs: number;
  /** The idle time before TCP keepalive probes start. */
  readonly keepAliveIdleMs: number;
  /**
   * A link with an outdated certificate is renewed at a random moment within this time. A failed renewal is retried after the same
   * time.
   */
  readonly linkRenewalMs: number;
  /** The interval at which a joining node repeats its request on every link. */
  readonly joinAskIntervalMs: number;
  /** The most nodes that may be asking to join at once. */
  readonly askingNodesMax: number;
  /** Multiplies the redial delay for a peer that is configured but unknown to the cluster. */
  readonly unknownPeerDelayFactor: number;
  /** The first delay between seed searches while a peer is missing. It doubles up to `searchDelayMaxMs`. */
  readonly searchDelayMinMs: number;
  readonly searchDelayMaxMs: number;
  /** The most seed addresses that are queried concurrently. */
  readonly inquiriesMax: number;
  /** A link to another shard is closed, and its requests fail, when the other node has sent nothing for this long. */
  readonly shardSilenceMs: number;
  /** A link between shards is closed after this time without a request. */
  readonly shardIdleMs: number;
  /** Nodes of other shards that may have a link to this node; more are refused. */
  readonly shardLinksMax: number;
  /** The same message is logged at most once in this time. */
  readonly repeatedLogIntervalMs: number;
}

export const DEFAULT_PEER_LIMITS: PeerLimits = {
  frameBytesMax: PEER_FRAME_BYTES_MAX_DEFAULT,
  queueBytesMax: 64 * 1024 * 1024,
  socketBytesLow: 512 * 1024,
  reconnectDelayMinMs: 20,
  reconnectDelayMaxMs: 1000,
  handshakeTimeoutMs: 5000,
  connectTimeoutMs: 2000,
  pendingHandshakesMax: 64,
  stallTimeoutMs: 15_000,
  keepAliveIdleMs: 10_000,
  linkRenewalMs: 10_000,
  joinAskIntervalMs: 2000,
  askingNodesMax: 16,
  unknownPeerDelayFactor: 10,
  searchDelayMinMs: 100,
  searchDelayMaxMs: 5000,
  inquiriesMax: 8,
  shardSilenceMs: 4000,
  shardIdleMs: 60_000,
  shardLinksMax: 4096,
  repeatedLogIntervalMs: 5000,
};

/** @throws PeerError badOption */
export function checkPeerLimits(limits: PeerLimits): PeerLimits {
  for (const [name, value] of Object.entries(limits) as [keyof PeerLimits, number][]) {
    if (!Number.isSafeInteger(value) || value < 1) {
      throw new PeerError(
        "badOption",
        `${name} must be a whole number of at least 1, not ${value}.`,
      );
    }
  }
  if (limits.frameBytesMax < PEER_FRAME_BYTES_MAX_LEAST) {
    throw new PeerError(
      "badOption",
      `frameBytesMax must be at least ${PEER_FRAME_BYTES_MAX_LEAST} bytes, not ${limits.frameBytesMax}.`,
    );
  }
  if (limits.reconnectDelayMaxMs < limits.reconnectDelayMinMs) {
    throw new PeerError(
      "badOption",
      "reconnectDelayMaxMs must not be less than reconnectDelayMinMs.",
    );
  }
  if (limits.searchDelayMaxMs < limits.searchDelayMinMs) {
    throw new PeerError("badOption", "searchDelayMaxMs must not be less than searchDelayMinMs.");
  }
  return limits;
}
