/**
 * Replicates audit log anchors. An anchor is the sequence number and hash of a node's newest audit record, and reveals
 * later tampering.
 */
import type { AuditAnchors } from "../../../security/access-state.ts";
import {
  encodeAnchor,
  isAnchor,
  type Anchor,
  type Anchors,
} from "../../../engine/state-machine/anchors.ts";
import { NODE_ACTOR_ID } from "../../../engine/state-machine/batch.ts";
import { InternalClient } from "../context/internal-client.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";

export interface ReplicatedAnchorsPorts {
  anchors(): Anchors;
  /** Submits an internal write. Returns an error reply if it is rejected. */
  submit(bytes: Buffer, userId: number, client: WriteClient): string | null;
}

export class ReplicatedAnchors implements AuditAnchors {
  readonly #ports: ReplicatedAnchorsPorts;

  constructor(ports: ReplicatedAnchorsPorts) {
    this.#ports = ports;
  }

  /** @throws RangeError if the sequence is not a non-negative integer or the head is not a digest */
  propose(anchor: Anchor, done: (applied: boolean) => void): void {
    if (!isAnchor(anchor)) throw new RangeError("this is not an audit log anchor");
    const client = new InternalClient((outcome) => done(outcome.ok));
    if (this.#ports.submit(encodeAnchor(anchor), NODE_ACTOR_ID, client) !== null) done(false);
  }

  nameKey(): string | undefined {
    return this.#ports.anchors().nameKey;
  }

  latest(): ReadonlyMap<string, Anchor> {
    return this.#ports.anchors().all;
  }
}
