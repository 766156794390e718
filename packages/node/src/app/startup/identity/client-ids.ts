/**
 * Client IDs that are unique in the cluster, without any request to another node. They fit in 53 bits, so they are exact as doubles.
 *
 *   shard: 8 bits | member: 12 bits | start: 11 bits | connection: 22 bits
 *
 * `start` is the count in `identity.json`. A run that uses up its connection numbers takes the next count, as a restart would. So a member
 * repeats an ID only after 2,048 starts or 2^33 connections, and the acceptor then skips those that are in use.
 */
import { MEMBERS_MAX } from "../../../engine/membership/limits.ts";
import { CLIENT_IDS_PER_SHARD } from "../../../engine/shards/slots.ts";

export const CLIENT_IDS_PER_START: number = 2 ** 22;
const IDS_PER_MEMBER = 2 ** 33;
/** The member number of a node that has not applied the entry that added it. Number 0 holds the IDs of release 0.4.0. */
const UNNUMBERED = CLIENT_IDS_PER_SHARD / IDS_PER_MEMBER - 1;
const FIRST_ADDED = MEMBERS_MAX + 1;

export interface ClientIdPorts {
  readonly shardId: number;
  /** This node's UUID. */
  readonly nodeId: string;
  /** The IDs of the members with which the cluster was formed, in the same order on all nodes. */
  readonly founders: readonly string[];
  /** The number of this start. */
  readonly start: number;
  /** The ID of the membership change that added this node, or 0 if that is not known yet. */
  addedBy(): number;
  /** Stores that this start number is used. */
  reserveStart(start: number): void;
}

export class ClientIds {
  readonly #ports: ClientIdPorts;
  #member: number | null = null;
  #position: number;

  constructor(ports: ClientIdPorts) {
    this.#ports = ports;
    this.#position = ports.start * CLIENT_IDS_PER_START;
  }

  next(): number {
    const ports = this.#ports;
    let position = ++this.#position;
    if (position % CLIENT_IDS_PER_START === 0) ports.reserveStart(position / CLIENT_IDS_PER_START);
    this.#member ??= memberNumber(ports);
    // Nodes without a number share one range, in which their random UUIDs keep them apart.
    if (this.#member === null) position += 2 * Number.parseInt(ports.nodeId.slice(0, 8), 16);
    return (
      ports.shardId * CLIENT_IDS_PER_SHARD +
      (this.#member ?? UNNUMBERED) * IDS_PER_MEMBER +
      (position % IDS_PER_MEMBER)
    );
  }
}

function memberNumber(ports: ClientIdPorts): number | null {
  const rank = ports.founders.indexOf(ports.nodeId);
  if (rank >= 0) return rank + 1;
  const change = ports.addedBy();
  return change === 0 ? null : FIRST_ADDED + (change % (UNNUMBERED - FIRST_ADDED));
}
