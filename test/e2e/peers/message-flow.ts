/** Continuously sends numbered messages between all nodes, to detect loss and reordering. */
import type { EventWaiter, TestNode } from "./peer-fixture.ts";

const INTERVAL_MS = 2;
/** Occasional large messages are fragmented, so that links often have data in flight when a fault occurs. */
const LARGE_EVERY = 20;
const LARGE_BYTES = 300_000;

export class MessageFlow {
  readonly #nodes: readonly TestNode[];
  readonly #eventWaiter: EventWaiter;
  #timer: NodeJS.Timeout | null = null;
  #sent = 0;
  /** Messages that a node could not send. */
  refused = 0;

  constructor(nodes: readonly TestNode[], eventWaiter: EventWaiter) {
    this.#nodes = nodes;
    this.#eventWaiter = eventWaiter;
  }

  start(): void {
    this.#timer = setInterval(() => {
      this.#sendRound();
    }, INTERVAL_MS);
  }

  /** Number of rounds sent so far. */
  get sent(): number {
    return this.#sent;
  }

  /** Stops sending, waits for all messages, and returns the problems found. */
  async finish(): Promise<readonly string[]> {
    if (this.#timer !== null) clearInterval(this.#timer);
    const expected = this.#sent * (this.#nodes.length - 1);
    await this.#eventWaiter.until(() =>
      this.#nodes.every((node) => node.received.length >= expected),
    );
    return this.#nodes.flatMap((node) => this.#faults(node));
  }

  #sendRound(): void {
    const round = this.#sent++;
    for (const from of this.#nodes) {
      for (const to of this.#nodes) {
        if (from === to) continue;
        const { id } = to.identity;
        const isLarge = round % LARGE_EVERY === 0;
        const large = Buffer.alloc(LARGE_BYTES);
        large.writeUInt32LE(round);
        const sent = isLarge
          ? from.network.send(id, { kind: "forward", batch: large })
          : from.network.send(id, { kind: "copiesAnswer", requestId: round, count: 1 });
        if (!sent) this.refused++;
      }
    }
  }

  #faults(node: TestNode): readonly string[] {
    const others = this.#nodes.filter((other) => other !== node);
    return others.flatMap(({ identity }) => {
      const rounds = node.received
        .filter((received) => received.from === identity.id)
        .map(({ payload }) => {
          if (payload.kind === "copiesAnswer") return payload.requestId;
          if (payload.kind === "forward") return Buffer.from(payload.batch).readUInt32LE();
          return -1;
        });
      const wrong = rounds.findIndex((round, i) => round !== i);
      const path = `${identity.name} -> ${node.identity.name}`;
      if (wrong >= 0) return [`${path}: ${rounds[wrong]} in place of ${wrong}`];
      return rounds.length === this.#sent ? [] : [`${path}: ${rounds.length} of ${this.#sent}`];
    });
  }
}
