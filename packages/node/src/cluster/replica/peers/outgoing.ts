/** Sends a replica's messages: plain payloads, snapshot chunks, and Raft messages that had to wait for the disk. */
import type { Message, NodeId, RaftCoreApi } from "@ferrite/raft";
import type { AppendBackpressure } from "../backlog/append-backpressure.ts";
import type { SnapshotManager } from "../snapshots/snapshot-manager.ts";
import type { PeerPayload, Transport } from "../transport.ts";
import type { SafeMode } from "../safe-mode/safe-mode.ts";

export interface OutgoingPorts {
  readonly nodeId: NodeId;
  readonly core: RaftCoreApi;
  readonly transport: Transport;
  readonly throttle: AppendBackpressure;
  readonly safeMode: SafeMode | undefined;
  snapshots(): SnapshotManager;
  /** Schedules a round: one pass of the replica's loop over all pending input. */
  plan(): void;
}

export class Outgoing {
  readonly #ports: OutgoingPorts;

  constructor(ports: OutgoingPorts) {
    this.#ports = ports;
  }

  /** Returns false if the payload was dropped. */
  send(to: NodeId, payload: PeerPayload): boolean {
    return this.#ports.transport.send(to, payload);
  }

  /** Sends a Raft message. A snapshot chunk is first read from disk. */
  message(message: Message): void {
    if (message.kind === "append") {
      // Strips commands that the members voted to skip (safe-mode/), since a new member knows nothing of that vote.
      // While a vote is undecided, the message is dropped and Raft resends it.
      const entries = this.#ports.safeMode?.admitAll(message.entries) ?? message.entries;
      if (entries.length < message.entries.length) return;
      if (entries !== message.entries) message = { ...message, entries };
    }
    if (message.kind !== "snapshotChunk") {
      this.send(message.to, { kind: "raft", message });
      return;
    }
    this.#ports.snapshots().sendChunk(message, (filled) => {
      this.send(filled.to, { kind: "raft", message: filled });
      this.#ports.plan();
    });
  }

  /** Sends the acknowledgement that AppendBackpressure has held back, if apply has caught up. */
  releaseHeld(): void {
    const message = this.#ports.throttle.takeDue();
    if (message !== null) this.message(message);
  }

  /** Sends messages whose disk write is now durable. Messages to this node itself go straight to the core. */
  release(messages: readonly Message[]): void {
    const { core, nodeId, throttle } = this.#ports;
    for (const message of messages) {
      if (message.to !== nodeId) {
        if (!throttle.holds(message)) this.message(message);
        continue;
      }
      core.step(message);
      this.#ports.plan();
    }
  }
}
