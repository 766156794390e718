/**
 * Replicates audit log anchors. An anchor is the sequence number and hash of a node's newest audit record, and reveals
 * later tampering.
 */
import type { AuditAnchors } from "../../../security/access-state.ts";
import { encodeAnchor, isAnchor, type Anchor } from "../../../engine/state-machine/anchors.ts";
import { ReplicaPart } from "../context/context.ts";

export class ReplicatedAnchors extends ReplicaPart implements AuditAnchors {
  /** @throws RangeError if the sequence is not a non-negative integer or the head is not a digest */
  propose(anchor: Anchor, done: (applied: boolean) => void): void {
    if (!isAnchor(anchor)) throw new RangeError("this is not an audit log anchor");
    this.replica.propose(encodeAnchor(anchor), ({ ok }) => done(ok));
  }

  nameKey(): string | undefined {
    return this.replica.machine.anchors.nameKey;
  }

  latest(): ReadonlyMap<string, Anchor> {
    return this.replica.machine.anchors.all;
  }
}
