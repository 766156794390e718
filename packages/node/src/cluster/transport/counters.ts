/** The monotonic counters of the peer network, for metrics. */
import { REFUSAL_REASONS, type RefusalReason } from "./codec/refusal.ts";

export class PeerCounters {
  bytesSent = 0;
  bytesReceived = 0;
  framesSent = 0;
  framesReceived = 0;
  fragmentsSent = 0;
  fragmentsReceived = 0;
  /** Payloads given to `send` that had no open link. */
  droppedNoLink = 0;
  /** Payloads given to `send` whose link's queue was full. */
  droppedQueueFull = 0;
  /** Large payloads that were dropped because an identical one was still queued. */
  droppedRepeated = 0;
  /** Payloads larger than a frame may be. */
  droppedTooLarge = 0;
  /** Payload frames that came before this node was active. */
  droppedInactive = 0;
  /** Attempts to reach a peer. */
  dials = 0;
  /** Dialed links that opened. */
  linksOpened = 0;
  /** Dialed links that replaced one with older certificates. */
  linksRenewed = 0;
  /** Open dialed links that broke. */
  linksLost = 0;
  /** Accepted links that opened. */
  linksAccepted = 0;
  /** Links that broke the frame rules. */
  protocolErrors = 0;
  /** Handshakes, TLS or hello, that failed or were not done in time. */
  handshakesFailed = 0;
  /** Connections that were closed immediately because too many handshakes were pending. */
  handshakesRefused = 0;
  /** Links that were closed because the peer read nothing for too long. */
  linksStalled = 0;
  /** Refusals that this node sent, by reason. */
  readonly refusalsSent: Record<RefusalReason, number> = zeroFor(REFUSAL_REASONS);
  /** Refusals that this node received, by reason. */
  readonly refusalsReceived: Record<RefusalReason, number> = zeroFor(REFUSAL_REASONS);
}

export function zeroFor<Reason extends string>(reasons: readonly Reason[]): Record<Reason, number> {
  return Object.fromEntries(reasons.map((reason) => [reason, 0])) as Record<Reason, number>;
}
