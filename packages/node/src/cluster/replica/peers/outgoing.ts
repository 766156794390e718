/**
 * Sends a replica's Raft messages, including snapshot chunks and messages that had to wait for the disk.
 *
 * A follower stores entries much faster than it applies them, and could end up with the leader's whole backlog in memory. It therefore
 * delays its acknowledgement while many bytes are unapplied, so the leader stops at its in-flight window. To Raft this looks like a slow
 * network.
 */
import type { Message } from "@ferrite/raft";
import type { SnapshotManager } from "../snapshots/snapshot-manager.ts";
import { ReplicaPart, type ReplicaContext } from "../context/context.ts";

interface OutgoingContext extends ReplicaContext {
  readonly snapshots: SnapshotManager;
  readonly applied: { readonly waitingBytes: number };
}

export class Outgoing extends ReplicaPart<OutgoingContext> {
  #heldAcknowledgement: Message | null = null;

  /** Sends a Raft message. A snapshot chunk is first read from disk. */
  message(message: Message): void {
    if (message.kind === "append") {
      // Strips commands that the members voted to skip (safe-mode/), since a new member knows nothing of that vote.
      // While a vote is undecided, the message is dropped and Raft resends it.
      const entries = this.replica.ports.safeMode?.admitAll(message.entries) ?? message.entries;
      if (entries.length < message.entries.length) return;
      if (entries !== message.entries) message = { ...message, entries };
    }
    if (message.kind !== "snapshotChunk") {
      this.replica.ports.transport.send(message.to, { kind: "raft", message });
      return;
    }
    this.replica.snapshots.sendChunk(message, (filled) => {
      this.replica.send(filled.to, { kind: "raft", message: filled });
    });
  }

  /** Sends the acknowledgement that was held back, if apply has caught up. */
  releaseHeld(): void {
    const held = this.#heldAcknowledgement;
    if (held === null || this.#isApplyBehind()) return;
    this.#heldAcknowledgement = null;
    this.message(held);
  }

  /** Sends messages whose disk write is now durable. Messages to this node itself go straight to the core. */
  release(messages: readonly Message[]): void {
    const { core, nodeId } = this.replica;
    for (const message of messages) {
      if (message.to !== nodeId) {
        if (!this.#holds(message)) this.message(message);
        continue;
      }
      core.step(message);
      this.replica.plan();
    }
  }

  /** An acknowledgement that could advance the commit index is never held. */
  #holds(message: Message): boolean {
    if (message.kind !== "appendResponse" || !message.success) return false;
    const isHeld = this.#isApplyBehind() && message.matchIndex <= this.replica.core.commitIndex();
    this.#heldAcknowledgement = isHeld ? message : null;
    return isHeld;
  }

  #isApplyBehind(): boolean {
    const { applied, limits } = this.replica;
    return applied.waitingBytes > Math.min(limits.logCacheBytesMax, limits.inflightBytesMax);
  }
}
