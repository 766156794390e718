/**
 * A slot move freezes its slot just before it changes the owner. A pipeline that is in flight at that moment must keep its order,
 * whether the move completes or not.
 */
import { slotOf } from "@ferrite/node/simulation";
import { expect, it } from "vitest";
import { commandBytes } from "../world/command-bytes.ts";
import { ReplyReader, type SimReply } from "../world/edge/reply-reader.ts";
import { ClusterClient } from "./cluster-client.ts";
import { checkStates, DEFAULT_USER, isLeaderIdle, startCluster } from "./sim-cluster.ts";

/** The slot of `{b}`, which the first shard tries to move to the second shard. The slot of `{f}` stays on the first shard. */
const SLOT = slotOf(Buffer.from("{b}"));
const MOVED = expect.stringMatching(/^MOVED 3300 10\.0\.1\./) as unknown;
const OVERTAKEN = expect.stringMatching(/^ERR the request did not run, because a later/) as unknown;
/** How long the target's reply to the last batch of keys is delayed. The slot stays frozen for that time. */
const DECISION_MS = 120;

function plain(reply: SimReply): unknown {
  if (reply.kind === "list") return reply.items.map(plain);
  return reply.kind === "integer" ? reply.value : reply.text;
}

/**
 * Sends a pipeline to a follower of the source shard during a slot move. For `deafMs` after the freeze, the follower receives
 * nothing from its leader, so it does not know of the freeze and forwards the `early` requests. The `late` requests follow after 80
 * ms. If the follower is still partitioned then, they reach the leader only when the partition heals.
 */
function run(scene: {
  readonly isAbandoned: boolean;
  readonly early: readonly string[];
  readonly late: readonly string[];
  readonly deafMs?: number;
}): { replies: unknown[]; list: unknown } {
  const { isAbandoned, early, late, deafMs = 30 } = scene;
  const shards = startCluster(1);
  const { scheduler, links } = shards;
  const { leader, nodes, network } = shards.groups[0];
  const follower = nodes.find((node) => node !== leader)!;
  const client = new ClusterClient(shards);
  client.ask("RPUSH", "{b}", "0");
  const reader = new ReplyReader();
  const replies: unknown[] = [];
  const onData = (bytes: Buffer): void => void replies.push(...reader.push(bytes).map(plain));
  const stream = follower.connect({ onData, onClosed() {} }, shards.prng)!;
  const send = (lines: readonly string[]): void =>
    stream.send(Buffer.concat(lines.map((line) => commandBytes(...line.split(" ")))));
  links.tamper = ({ body }) => {
    const write = body as { checksum?: string | null } | null;
    if (typeof write?.checksum !== "string") return 0;
    if (isAbandoned) write.checksum = "00";
    return DECISION_MS;
  };
  shards.onStep = (step, moment) => {
    if (step !== "freeze" || moment !== "logged") return;
    network.cut(leader.member.id, follower.member.id);
    scheduler.after(5, () => send(early));
    scheduler.after(20, () => network.cut(follower.member.id, leader.member.id));
    scheduler.after(80, () => send(late));
    scheduler.after(deafMs, () => {
      network.heal();
      network.reset(leader.member.id, follower.member.id);
    });
  };
  const change = { kind: "move", slots: [[SLOT, SLOT]], to: 1 } as const;
  shards.services.get(leader)!.change(change, DEFAULT_USER, () => undefined);
  shards.until("all replies", () => replies.length === early.length + late.length);
  shards.until("the end of the move", () => isLeaderIdle(shards));
  checkStates(shards);
  return { replies, list: plain(client.ask("LRANGE", "{b}", "0", "-1")) };
}

const PIPELINE = {
  early: [
    "RPUSH {b} 1",
    "LINDEX {b} -1",
    "SET {f} other",
    "MULTI",
    "RPUSH {b} 2",
    "LINDEX {b} -1",
    "EXEC",
    "MULTI",
    "LLEN {b}",
    "EXEC",
    "SPUBLISH {b} message",
    "RPUSH {b} 3",
  ],
  late: ["RPUSH {b} 4", "GET {f}"],
};

it("pipelined requests run in order if the slot move is abandoned", () => {
  expect(run({ isAbandoned: true, ...PIPELINE })).toEqual({
    replies: [
      2,
      "1",
      "OK",
      "OK",
      "QUEUED",
      "QUEUED",
      [3, "2"],
      "OK",
      "QUEUED",
      [3],
      0,
      4,
      5,
      "other",
    ],
    list: ["0", "1", "2", "3", "4"],
  });
});

it("all pipelined requests for a slot are redirected if the slot move completes", () => {
  const transactions = ["OK", "QUEUED", "QUEUED", MOVED, "OK", "QUEUED", MOVED];
  expect(run({ isAbandoned: false, ...PIPELINE })).toEqual({
    replies: [MOVED, MOVED, "OK", ...transactions, MOVED, MOVED, MOVED, "other"],
    list: ["0"],
  });
});

it.each([
  [true, [["{b}", "0"], 1], ["1"]],
  [false, [MOVED, MOVED], ["0"]],
])(
  "a later request does not overtake a blocking pop (move abandoned: %s)",
  (isAbandoned, replies, list) => {
    const scene = { isAbandoned, early: ["BLPOP {b} 0"], late: ["RPUSH {b} 1"] };
    expect(run(scene)).toEqual({ replies, list });
  },
);

it("a write that hits a frozen slot is refused without effect if its node has already forwarded a later write of the same client", () => {
  const requests = { early: ["RPUSH {b} 1"], late: ["RPUSH {b} 2"] };
  expect(run({ isAbandoned: true, ...requests, deafMs: 900 })).toEqual({
    replies: [OVERTAKEN, 2],
    list: ["0", "2"],
  });
});
