/** The cluster on which a trace runs. Only commands drive it, and it records every effect. */
import type { Message, Ready } from "../../src/index.ts";
import type { NodeEvents, TestNode } from "../harness/test-node.ts";
import { describeMessage, describeReady } from "./describe.ts";

export class TraceWorld implements NodeEvents {
  readonly nodes = new Map<string, TestNode>();
  /** Messages in flight, oldest first. */
  inFlight: Message[] = [];
  readonly cutLinks = new Set<string>();
  /** Nodes whose disk writes wait for the command `persist`. */
  readonly held = new Set<string>();
  #lines: string[] = [];

  say(line: string): void {
    this.#lines.push(line);
  }

  takeLines(): readonly string[] {
    const lines = this.#lines;
    this.#lines = [];
    return lines;
  }

  node(id: string): TestNode {
    const node = this.nodes.get(id);
    if (node === undefined) {
      throw new Error(`there is no node "${id}"`);
    }
    return node;
  }

  /** Runs an action at a node and handles the resulting Readys. */
  act(id: string, action: (node: TestNode) => void): void {
    const node = this.node(id);
    action(node);
    this.carryOut(node);
  }

  carryOut(node: TestNode): void {
    node.pump();
    while (node.up && !this.held.has(node.id) && node.disk.pendingWrites > 0) {
      node.completeWrite();
    }
  }

  /** Delivers the oldest message, or drops it if the link is cut or the receiver is down. */
  deliverOne(): void {
    const message = this.inFlight.shift();
    if (message === undefined) {
      return;
    }
    const lost = this.cutLinks.has(`${message.from}>${message.to}`) || !this.node(message.to).up;
    this.say(`${lost ? "lost" : "recv"} ${describeMessage(message)}`);
    if (!lost) {
      this.act(message.to, (node) => node.core.step(message));
    }
  }

  // The `NodeEvents` callbacks.

  send(message: Message): void {
    this.inFlight.push(message);
  }

  readyTaken(node: TestNode, ready: Ready): void {
    describeReady(node.id, ready).forEach((line) => this.say(line));
  }

  appended(): void {
    // `readyTaken` already records this, as it does the other empty callbacks below.
  }

  applied(): void {}

  installed(node: TestNode): void {
    this.say(`  ${node.id} installs the snapshot at ${node.appliedIndex}`);
  }

  readConfirmed(): void {}

  readFailed(): void {}
}
