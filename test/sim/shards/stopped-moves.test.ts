/** Tests slot moves that cannot proceed. Each stops with a reason, and the source shard keeps its keys. */
import { slotOf, type ShardChange, type SlotRanges } from "@ferrite/node/simulation";
import { expect, it } from "vitest";
import { commandBytes } from "../world/command-bytes.ts";
import type { SimNode } from "../world/sim-node.ts";
import { ClusterClient } from "./cluster-client.ts";
import type { Step } from "./move-faults.ts";
import { checkStates, DEFAULT_USER, firstMap, isLeaderIdle, startCluster } from "./sim-cluster.ts";
import { CHANGED_KEYS_MAX } from "./sim-shards.ts";

/** The key whose slot the tests move from the first shard to the second. */
const KEY = "{b}";
const SLOTS: SlotRanges = [[slotOf(Buffer.from(KEY)), slotOf(Buffer.from(KEY))]];

function scene() {
  const shards = startCluster(1);
  const client = new ClusterClient(shards);
  client.ask("SET", KEY, "value");
  const service = shards.services.get(shards.groups[2].nodes[0])!;
  const begin = (): void => {
    let isPlanned = false;
    service.change(
      { kind: "move", slots: SLOTS, to: 1 },
      DEFAULT_USER,
      (error) => (isPlanned = error === null),
    );
    shards.until("the plan", () => isPlanned);
  };
  return {
    shards,
    client,
    service,
    begin,
    once: (step: Step, run: () => void): void => {
      shards.onStep = (reached) => {
        if (reached !== step) return;
        shards.onStep = () => undefined;
        shards.scheduler.after(0, run);
      };
    },
    /** Sends a command without following redirections, and collects the replies. */
    send: (node: SimNode, ...words: string[]): string[] => {
      const replies: string[] = [];
      const events = { onData: (bytes: Buffer) => void replies.push(String(bytes)), onClosed() {} };
      node.connect(events, shards.prng)!.send(commandBytes(...words));
      return replies;
    },
    move: (): { failure: string | null; owner: number; value: unknown } => {
      begin();
      shards.until("the end of the move", () => isLeaderIdle(shards));
      checkStates(shards);
      const reply = client.ask("GET", KEY);
      const value = reply.kind === "bulk" ? reply.text : reply;
      return {
        failure: firstMap(shards)!.failure,
        owner: service.slots.ownerOf(SLOTS[0][0]),
        value,
      };
    },
  };
}

const stopped = (reason: RegExp) => ({
  failure: expect.stringMatching(reason) as unknown,
  owner: 0,
  value: "value",
});

it("a value that is too large for one message between shards is moved in chunks", () => {
  const { client, move } = scene();
  client.ask("SETRANGE", `${KEY}large`, String(1024 * 1024), "x");
  expect(move()).toEqual({ failure: null, owner: 1, value: "value" });
  expect(client.ask("GETRANGE", `${KEY}large`, "-2", "-1")).toMatchObject({ text: "\0x" });
});

it("a key whose name is too large for one message between shards stops the move with an error that names the key", () => {
  const { client, move } = scene();
  client.ask("SET", KEY.padEnd(800_000, "k"), "value");
  expect(move()).toEqual(
    stopped(/slot 3300 is too large to move; .*; its key is "\{b\}k{97}"\.\.\. \(800000 bytes\)$/),
  );
});

it.each([
  ["allkeys-lru", { failure: null, owner: 1, value: "value" }],
  ["noeviction", stopped(/earlier chunks of its value are missing/)],
])(
  "if a partly copied value disappears at the target shard, the move completes only if the policy allows eviction: %s",
  (policy, outcome) => {
    const { shards, client, send, move } = scene();
    const { nodes, leader } = shards.groups[1];
    send(leader, "CONFIG", "SET", "maxmemory-policy", policy);
    const key = Buffer.from(`${KEY}large`);
    client.ask("SETRANGE", String(key), String(1024 * 1024), "x");
    // High latency keeps the chunks far apart, so that all nodes of the target lose the value between the same two chunks.
    shards.links.latencyMs = { low: 100, high: 100 };
    shards.onStep = (step, moment) => {
      if (step !== "import" || moment !== "applied") return;
      shards.onStep = () => undefined;
      shards.scheduler.after(150, () => {
        for (const { replica } of nodes) replica!.machine.keyspace.remove(key, 0, key.length, 0);
      });
    };
    expect(move()).toEqual(outcome);
  },
);

it.each([3000, -3000])(
  "a move stops if the target shard's clock differs from the source's by %i ms",
  (offsetMs) => {
    const { shards, move } = scene();
    for (const node of shards.groups[offsetMs > 0 ? 1 : 0].nodes)
      node.clock.jump(Math.abs(offsetMs));
    shards.run(500);
    expect(move()).toEqual(stopped(/clocks of the two shards differ/));
  },
);

it("a move stops if the target shard is at its memory limit", () => {
  const { shards, move } = scene();
  shards.memoryRefusal = "OOM";
  expect(move()).toEqual(stopped(/memory limit/));
});

it("a move stops if more keys change during the copy than the source shard can track", () => {
  const { shards, once, send, move } = scene();
  const pairs = Array.from({ length: CHANGED_KEYS_MAX + 1 }, (_, index) => [`${KEY}${index}`, ""]);
  shards.links.latencyMs = { low: 20, high: 20 };
  once("open", () => send(shards.groups[0].leader, "MSET", ...pairs.flat()));
  expect(move()).toEqual(stopped(/faster than they can be copied/));
});

it("a move can be cancelled while its target is down", () => {
  const { shards, service, once, move } = scene();
  once("import", () => {
    for (const node of shards.groups[1].nodes) node.kill();
    service.change({ kind: "cancel" }, DEFAULT_USER, () => undefined);
    shards.scheduler.after(2000, () => shards.groups[1].nodes.forEach((node) => node.start()));
  });
  expect(move()).toEqual(stopped(/cancelled/));
});

it("a move can be cancelled while its source shard is down, but the cancellation waits for the source if the target is already prepared to take the slots", () => {
  for (const step of ["open", "give"] as const) {
    const { shards, service, once } = scene();
    const [, source, target] = shards.groups;
    const [[slot]] = source.owned;
    once(step, () => {
      for (const node of source.nodes) node.kill();
      service.change({ kind: "cancel" }, DEFAULT_USER, () => undefined);
    });
    service.change(
      { kind: "move", slots: [[slot, slot]], to: target.id },
      DEFAULT_USER,
      () => undefined,
    );
    shards.run(2500);
    expect(firstMap(shards)).toMatchObject(
      step === "open" ? { moves: [], failure: "the move was cancelled" } : { isCancelling: true },
    );
    for (const node of source.nodes) node.start();
    shards.until("the end of the move", () => isLeaderIdle(shards));
    checkStates(shards);
  }
});

it("moves between different pairs of shards run at the same time, and raise the epoch of every shard involved", () => {
  const shards = startCluster(1, 4);
  const { groups } = shards;
  const client = new ClusterClient(shards);
  const keys = Array.from({ length: 200 }, (_, index) => `key${index}`);
  for (const key of keys) client.ask("SET", key, key);
  const records = () => groups.map(({ leader }) => leader.replica!.machine.shards.record!);
  const change = (wanted: ShardChange, observe = (): void => undefined): void => {
    let isPlanned = false;
    shards.services
      .get(groups[0].leader)!
      .change(wanted, DEFAULT_USER, (error) => (isPlanned = error === null));
    shards.until("the moves", () => (observe(), isPlanned && isLeaderIdle(shards)));
  };
  for (const to of [0, 2]) change({ kind: "move", slots: groups[to + 1].owned, to });
  const before = records();
  let sendingMax = 0;
  change({ kind: "rebalance" }, () => {
    const sending = records().filter(({ outgoing }) =>
      ["copying", "frozen"].includes(outgoing?.phase ?? ""),
    );
    sendingMax = Math.max(sendingMax, sending.length);
  });
  expect(sendingMax).toBe(2);
  expect(records().map(({ epoch }, id) => epoch! > before[id].epoch!)).toEqual([
    true,
    true,
    true,
    true,
  ]);
  checkStates(shards);
  for (const key of keys) expect(client.ask("GET", key)).toMatchObject({ text: key });
});

it.each([
  [0, null],
  [1, "value"],
])(
  "a flush of shard %i during the copy restarts the move, and the key's final value is %s",
  (id, value) => {
    const { shards, once, send, move } = scene();
    shards.links.latencyMs = { low: 20, high: 20 };
    once("import", () => send(shards.groups[id].leader, "FLUSHALL"));
    expect(move()).toEqual({ failure: null, owner: 1, value });
  },
);

it("a request for a moving slot times out without running while the target shard does not know whether the move has completed", () => {
  const { shards, once, send, begin } = scene();
  let replies: string[] = [];
  // The target has the keys, but the source's decision does not reach it.
  once("give", () => {
    shards.links.tamper = ({ kind }) => (kind === "step" ? 60_000 : 0);
    replies = send(shards.groups[1].leader, "SET", KEY, "other");
  });
  begin();
  shards.until("the reply", () => replies.length > 0);
  expect(replies).toEqual([
    "-CLUSTERDOWN the move of this slot is undecided; the request did not run\r\n",
  ]);
});
