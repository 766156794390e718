/**
 * Backpressure for a follower, which stores entries much faster than it applies them and could end up with the leader's whole backlog in
 * memory. It delays its acknowledgement while many bytes are unapplied, so the leader stops at its in-flight window. To Raft this looks
 * like a slow network.
 */
import type { AppendResponse, Index, Message } from "@ferrite/raft";

export interface AppendBackpressurePorts {
  readonly unappliedBytesMax: number;
  unappliedBytes(): number;
  commitIndex(): Index;
}

export class AppendBackpressure {
  readonly #ports: AppendBackpressurePorts;
  #held: AppendResponse | null = null;

  constructor(ports: AppendBackpressurePorts) {
    this.#ports = ports;
  }

  /** Whether the message is held until `takeDue`. An acknowledgement that could advance the commit index is never held. */
  holds(message: Message): boolean {
    if (message.kind !== "appendResponse" || !message.success) return false;
    const isHeld = this.#isBehind() && message.matchIndex <= this.#ports.commitIndex();
    this.#held = isHeld ? message : null;
    return isHeld;
  }

  takeDue(): Message | null {
    const held = this.#held;
    if (held === null || this.#isBehind()) return null;
    this.#held = null;
    return held;
  }

  #isBehind(): boolean {
    return this.#ports.unappliedBytes() > this.#ports.unappliedBytesMax;
  }
}
