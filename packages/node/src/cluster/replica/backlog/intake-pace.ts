/**
 * A follower stores entries far faster than it applies them, and would hold a leader's whole backlog in memory. So it is late with its
 * acknowledgement while much waits to be applied: the leader sends no more than its window. To Raft that is a slow network.
 */
import type { AppendResponse, Index, Message } from "@ferrite/raft";

export interface IntakePacePorts {
  readonly unappliedBytesMax: number;
  unappliedBytes(): number;
  commitIndex(): Index;
}

export class IntakePace {
  readonly #ports: IntakePacePorts;
  #held: AppendResponse | null = null;

  constructor(ports: IntakePacePorts) {
    this.#ports = ports;
  }

  /** Whether a message waits for `takeDue`. Never one by which something may be committed. */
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
