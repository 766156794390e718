/** What a replica sends: payloads over the transport, snapshots chunk by chunk, and what must wait for the disk. */
import type { Message, NodeId, RaftCoreApi } from "@ferrite/raft";
import type { IntakePace } from "./backlog/intake-pace.ts";
import type { SnapshotKeeper } from "./snapshots/snapshot-keeper.ts";
import type { PeerPayload, Transport } from "./transport.ts";
import type { SafeMode } from "./safe-mode/safe-mode.ts";

export interface OutgoingPorts {
  readonly nodeId: NodeId;
  readonly core: RaftCoreApi;
  readonly transport: Transport;
  readonly pace: IntakePace;
  readonly safeMode: SafeMode | undefined;
  snapshots(): SnapshotKeeper;
  /** A round is to follow: something has come up. */
  plan(): void;
}

export class Outgoing {
  readonly #ports: OutgoingPorts;

  constructor(ports: OutgoingPorts) {
    this.#ports = ports;
  }

  /** False when it can not go now: it is dropped. */
  send(to: NodeId, payload: PeerPayload): boolean {
    return this.#ports.transport.send(to, payload);
  }

  /** One of Raft's messages. A part of a snapshot is read from the disk first. */
  message(message: Message): void {
    if (message.kind === "append") {
      // The receiver may be a new member that knows nothing of a skip. Raft resends what is dropped during a vote.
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

  /** More is applied: see IntakePace. */
  releaseHeld(): void {
    const message = this.#ports.pace.takeDue();
    if (message !== null) this.message(message);
  }

  /** Messages that promise something may go now; those to this node itself are taken in. */
  release(messages: readonly Message[]): void {
    const { core, nodeId, pace } = this.#ports;
    for (const message of messages) {
      if (message.to !== nodeId) {
        if (!pace.holds(message)) this.message(message);
        continue;
      }
      core.step(message);
      this.#ports.plan();
    }
  }
}
