/** Reordered appends, and probes that may be rejected, must not cause much retransmission. */
import { describe, expect, test } from "vitest";
import { probeBytesMax } from "../src/replicator.ts";
import { append, appendResponse, Bench, heartbeat, heartbeatResponse } from "./harness/bench.ts";
import { entryOf, optionsOf } from "./harness/options.ts";
import { TestPrng } from "./harness/prng.ts";
import { TestNode, type NodeEvents } from "./harness/test-node.ts";
import type { AppendRequest, Message } from "../src/index.ts";

/** Returns the append from `b` in term 1 that carries entry `index`. */
function appendOf(index: number, text = "x"): AppendRequest {
  const previousTerm = index === 1 ? 0 : 1;
  const envelope = { from: "b", to: "a", term: 1, previousIndex: index - 1, previousTerm } as const;
  return append({ ...envelope, entries: [entryOf(index, 1, text)] });
}

/** An append without entries at the end of the leader's log. */
function emptyAt(previousIndex: number): AppendRequest {
  return append({ from: "b", to: "a", term: 1, previousIndex, previousTerm: 1 });
}

/** Returns a follower of `b` that has the first entry. */
function follower(limits: { inflightMessagesMax?: number; inflightBytesMax?: number } = {}): Bench {
  const node = new Bench({ id: "a", limits: { inflightMessagesMax: 8, ...limits } });
  return node.step(appendOf(1)).forget();
}

describe("an append that arrives before its predecessors", () => {
  test("is buffered, and acknowledged together with its predecessors once they arrive", () => {
    const node = follower().step(appendOf(4), appendOf(3));
    expect(node.take("appendResponse")).toEqual([]);
    node.step(appendOf(2));
    expect(node.core.lastIndex()).toBe(4);
    expect(node.take("appendResponse").at(-1)).toMatchObject({ success: true, matchIndex: 4 });
  });

  test("is rejected immediately if no append of this leader has matched yet, since the logs may differ", () => {
    const node = new Bench({ id: "a", entries: [entryOf(1, 1)] });
    node.step(append({ ...appendOf(4), term: 2 }));
    expect(node.take("appendResponse")).toMatchObject([{ success: false, rejectedIndex: 3 }]);
  });

  test("is discarded when the term changes", () => {
    const node = follower().step(appendOf(3));
    const envelope = { from: "c", to: "a", term: 2, previousIndex: 1, previousTerm: 1 } as const;
    node.step(append({ ...envelope, entries: [entryOf(2, 2)] }));
    expect(node.core.lastIndex()).toBe(2);
  });

  test("is rejected once the buffer holds three quarters of inflightMessagesMax, because the missing append has then probably been lost", () => {
    const node = follower();
    for (let index = 3; index < 9; index += 1) {
      node.step(appendOf(index));
    }
    expect(node.take("appendResponse")).toEqual([]);
    node.step(appendOf(9));
    expect(node.take("appendResponse")).toMatchObject([{ success: false, hintIndex: 1 }]);
    node.step(appendOf(2));
    expect(node.core.lastIndex()).toBe(8);
  });

  test("is rejected if buffering it would exceed inflightBytesMax", () => {
    const node = follower({ inflightBytesMax: 100 });
    node.step(appendOf(3, "x".repeat(60)));
    expect(node.take("appendResponse")).toEqual([]);
    node.step(appendOf(4, "x".repeat(60)));
    expect(node.take("appendResponse")).toMatchObject([{ success: false }]);
  });

  test("is buffered only once if it is duplicated", () => {
    const node = follower();
    for (let time = 0; time < 50; time += 1) {
      node.step(appendOf(3));
    }
    expect(node.take("appendResponse")).toEqual([]);
  });

  test("is ignored if it is empty, but rejected if no other append has arrived since the last heartbeat", () => {
    const node = follower().step(emptyAt(7));
    expect(node.take("appendResponse")).toEqual([]);
    node.step(heartbeat({ from: "b", to: "a", term: 1 }), emptyAt(7));
    expect(node.take("appendResponse")).toMatchObject([{ success: false, rejectedIndex: 7 }]);
  });
});

describe("a probe (an append that searches for the point where the follower's log matches)", () => {
  function leader(sizeBytes: number): Bench {
    const limits = { appendBytesMax: 1 << 20, uncommittedBytesMax: 1 << 24 };
    const bench = new Bench({ id: "a", limits }).makeLeader().acknowledge("b").acknowledge("c");
    bench.core.peerUnreachable("b");
    bench.propose("x".repeat(sizeBytes)).forget();
    return bench.step(heartbeatResponse({ from: "b", to: "a", term: 1 }));
  }

  test("omits an entry above probeBytesMax, which is sent once the probe matches", () => {
    const bench = leader(probeBytesMax + 1);
    expect(bench.take("append")).toMatchObject([{ to: "b", previousIndex: 1, entries: [] }]);
    bench.step(appendResponse({ from: "b", to: "a", term: 1, matchIndex: 1 }));
    expect(bench.take("append")[0]?.entries.map((entry) => entry.index)).toEqual([2]);
  });

  test("carries a small entry, which saves a round trip", () => {
    const bench = leader(probeBytesMax);
    expect(bench.take("append")[0]?.entries.map((entry) => entry.index)).toEqual([2]);
  });
});

/** Three nodes on a virtual clock. Every message to or from `c` has a random delay. */
class JitteryNetwork implements NodeEvents {
  readonly nodes: readonly TestNode[];
  readonly #prng: TestPrng;
  readonly #jitterMs: number;
  #onTheirWay: { readonly atMs: number; readonly message: Message }[] = [];
  #nowMs = 0;
  isCut = true;
  appendsToC = 0;

  constructor(options: { seed: number; jitterMs: number; window: number }) {
    this.#prng = new TestPrng(options.seed);
    this.#jitterMs = options.jitterMs;
    const limits = {
      electionTimeoutTicks: 50,
      heartbeatIntervalTicks: 5,
      inflightMessagesMax: options.window,
      appendBytesMax: 1,
      uncommittedBytesMax: 1 << 20,
      inflightBytesMax: 1 << 20,
    };
    const voters = ["a", "b", "c"];
    this.nodes = voters.map(
      (id) => new TestNode(optionsOf({ id, voters, seed: options.seed, limits }), this),
    );
  }

  send(message: Message): void {
    const isSlow = message.to === "c" || message.from === "c";
    if (isSlow && this.isCut) {
      return;
    }
    this.appendsToC += message.kind === "append" && message.to === "c" ? 1 : 0;
    const delayMs = isSlow ? 1 + this.#prng.below(this.#jitterMs) : 1;
    this.#onTheirWay.push({ atMs: this.#nowMs + delayMs, message });
  }

  appended(): void {}
  applied(): void {}
  installed(): void {}
  readConfirmed(): void {}
  readFailed(): void {}

  millisecond(): void {
    this.#nowMs += 1;
    const due = this.#onTheirWay.filter(({ atMs }) => atMs <= this.#nowMs);
    this.#onTheirWay = this.#onTheirWay.filter(({ atMs }) => atMs > this.#nowMs);
    for (const { message } of due) {
      this.nodes.find((node) => node.id === message.to)?.core.step(message);
    }
    for (const node of this.nodes) {
      if (this.#nowMs % 10 === 0) {
        node.core.tick();
      }
      node.pump();
      while (node.disk.pendingWrites > 0) {
        node.completeWrite();
      }
    }
  }

  leader(): TestNode | undefined {
    return this.nodes.find((node) => node.core.role() === "leader");
  }
}

test.each([
  { window: 64, appendsMax: 2000, msMax: 1000 },
  { window: 4, appendsMax: 700, msMax: 6000 },
])(
  "a backlog of 500 appends crosses a reordering network without a retransmission storm (at most $window appends in flight)",
  ({ window, appendsMax, msMax }) => {
    for (const seed of [1, 2, 3]) {
      const network = new JitteryNetwork({ seed, jitterMs: 20, window });
      while (network.leader() === undefined) {
        network.millisecond();
      }
      const leader = network.leader();
      const lagging = network.nodes[2];
      expect(leader?.id).not.toBe("c");
      for (let entry = 0; entry < 500; entry += 1) {
        leader?.core.propose(new Uint8Array(1));
        network.millisecond();
      }
      network.isCut = false;
      network.appendsToC = 0;
      let ms = 0;
      while ((lagging?.core.lastIndex() ?? 0) < (leader?.core.lastIndex() ?? 0) && ms < msMax) {
        network.millisecond();
        ms += 1;
      }
      expect(ms, `seed ${seed}`).toBeLessThan(msMax);
      expect(network.appendsToC, `seed ${seed}`).toBeLessThan(appendsMax);
    }
  },
);
