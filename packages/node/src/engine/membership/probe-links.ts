/**
 * The interface between the UDP failure detector and the mutual-TLS links, which carry the keys and addresses that
 * authenticate its datagrams.
 */
import type { NodeId } from "@ferrite/raft";

/** A node's datagram endpoint, as announced on its links. */
export interface ProbeContact {
  /** host:port, UDP. */
  readonly address: string;
  /** 32 random hex digits per start, so that datagrams from an earlier run of the node are rejected. */
  readonly session: string;
}

/**
 * The key with which all members encrypt their datagrams, created by the leader of `term`. The highest term and
 * serial wins.
 */
export interface ProbeKey {
  readonly term: number;
  readonly serial: number;
  /** `PROBE_SECRET_BYTES` random bytes, never written to disk or to a log. */
  readonly secret: Buffer;
}

export const PROBE_SECRET_BYTES = 32;

/** Implemented by the peer network. */
export interface ProbeLinks {
  /** Announces the contact to every peer, including on open links. */
  announceProbes(contact: ProbeContact): void;
  /** The member's contact; null if it takes no datagrams or is not connected. */
  probeContactOf(id: NodeId): ProbeContact | null;
  /** Bytes received from the member; null without a link. Any change shows that it is alive. */
  heardBytes(id: NodeId): number | null;
  /** Restarts the link's stall timer, because the member is known to be busy. */
  excuseStall(id: NodeId): void;
  /** Returns false if there is no link or the member does not support probe keys. */
  sendProbeKey(to: NodeId, key: ProbeKey): boolean;
  onProbeKey(listener: (from: NodeId, key: ProbeKey) => void): void;
}
