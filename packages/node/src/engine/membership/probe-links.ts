/** Between the pings on datagrams (probes/) and the mutual-TLS links, which carry what datagrams are trusted by. */
import type { NodeId } from "@ferrite/raft";

/** Where a node takes datagrams, as it says itself on its links. */
export interface ProbeContact {
  /** host:port, UDP. */
  readonly address: string;
  /** Drawn at every start, 32 hex digits: nothing that an earlier life of the node has sealed opens as this one's. */
  readonly session: string;
}

/** What all members seal datagrams under. Made by the leader of `term`; of two the one of the later term and serial counts. */
export interface ProbeKey {
  readonly term: number;
  readonly serial: number;
  /** PROBE_SECRET_BYTES from the system's generator. Never on a disk, never in a log. */
  readonly secret: Buffer;
}

export const PROBE_SECRET_BYTES = 32;

/** Implemented by the peer network. */
export interface ProbeLinks {
  /** Said to every peer from now on, on links that are open too. */
  announceProbes(contact: ProbeContact): void;
  /** What the member says of itself; null: it takes no datagrams, or there is no link. */
  probeContactOf(id: NodeId): ProbeContact | null;
  /** Bytes that came on the link the member sends on; null without one. Every change is a sign of life. */
  heardBytes(id: NodeId): number | null;
  /** The member is busy: the time for which it has read nothing from its link starts again. */
  excuseStall(id: NodeId): void;
  /** False when it was not sent: no link, or the member does not know what to do with it. */
  sendProbeKey(to: NodeId, key: ProbeKey): boolean;
  onProbeKey(listener: (from: NodeId, key: ProbeKey) => void): void;
}
