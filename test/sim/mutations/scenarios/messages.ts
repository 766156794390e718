/** Scenarios with Pub/Sub clients that connect to the nodes' real RESP servers. */
import { commandBytes } from "../../world/command-bytes.ts";
import { ReplyReader, type SimReply } from "../../world/edge/reply-reader.ts";
import { PubSubClients } from "../../world/pubsub-clients.ts";
import type { SimNode } from "../../world/sim-node.ts";
import { messageOf } from "./message-of.ts";
import type { Scenario } from "./scenario.ts";
import { compactAt } from "./snapshots.ts";
import type { Stage } from "./stage.ts";
import { subscriberGapScenarios } from "./subscriber-gaps.ts";

const ROUNDS = 12;

/** Opens a connection and returns a function that sends a command. */
function talk(
  stage: Stage,
  node: SimNode,
  onReply: (reply: SimReply) => void,
): (...words: string[]) => void {
  const reader = new ReplyReader();
  const stream = node.connect(
    {
      onData: (bytes) => {
        for (const reply of reader.push(bytes)) onReply(reply);
      },
      onClosed: () => undefined,
    },
    stage.prng.fork(),
  );
  if (stream === null) return stage.skip();
  return (...words) => stream.send(commandBytes(...words));
}

function numberIn(reply: SimReply | undefined): number {
  return reply?.kind === "bulk" ? Number(reply.text ?? 0) : -1;
}

const toldOfAWrite: Scenario = {
  name: "told-of-a-write",
  about: "a subscriber on a lagging node gets a message about a write, and then reads the key",
  members: 3,
  hasServers: true,
  play(stage) {
    const leader = stage.servingLeader();
    stage.write(leader);
    const [near, far] = stage.others(leader);
    stage.until("the followers' ACL state", () =>
      [near, far].every((node) => node.replica?.access.credentialsRefusal() === null),
    );
    const heard: number[] = [];
    const expected: number[] = [];
    const read = talk(stage, far, (reply) => {
      const wanted = expected.shift() ?? 0;
      const found = numberIn(reply);
      if (found >= wanted) return;
      stage.problems.push(
        `messages: after message ${wanted}, a client of the same node reads ${found}`,
      );
    });
    const listen = talk(stage, far, (reply) => {
      if (reply.kind !== "list" || numberIn(reply.items[2]) < 0) return;
      const reported = numberIn(reply.items[2]);
      if (reported !== heard.length + 1) stage.problems.push("messages: they arrive out of order");
      heard.push(reported);
      expected.push(reported);
      read("GET", "k");
    });
    const publish = talk(stage, near, () => undefined);
    listen("SUBSCRIBE", "c");
    // Use a later read of a `session` connection: only such a read could miss the write, because all other reads are confirmed with
    // the leader.
    expected.push(-1, 0);
    read("FERRITE.CONSISTENCY", "session");
    read("GET", "k");
    stage.run(10);
    stage.until("the session's first read", () => expected.length === 0);
    // Appends and heartbeats reach the subscriber's node later than Pub/Sub messages.
    stage.network.rule((from, to, payload) => {
      const kind = messageOf(payload)?.kind;
      const isLate = kind === "append" || kind === "heartbeat";
      return from === leader.member.id && to === far.member.id && isLate ? "hold" : "pass";
    });
    for (let round = 1; round <= ROUNDS; round++) {
      publish("SET", "k", String(round));
      publish("PUBLISH", "c", String(round));
      stage.run(stage.prng.between(5, 30));
      stage.network.release();
      stage.until("a message", () => heard.length >= round);
      stage.until("a read", () => expected.length === 0);
    }
    stage.network.passAll();
    stage.network.release();
  },
};

const CLIENTS_PER_NODE = 3;

/** Clients of all running nodes publish in scripts and transactions at the same time. */
function publishConcurrently(stage: Stage, clients: PubSubClients): void {
  stage.servingLeader();
  const nodes = stage.nodes.filter((node) => node.isUp);
  stage.until("the nodes' start", () =>
    nodes.every(({ replica }) => replica?.access.credentialsRefusal() === null),
  );
  stage.run(500);
  const subscribers = nodes.map((node) => clients.subscriber(node, "channel"));
  stage.until("the subscriptions", () => subscribers.every(({ isConfirmed }) => isConfirmed));
  const publishers = nodes.flatMap((node) =>
    Array.from({ length: CLIENTS_PER_NODE }, () => clients.publisher(node)),
  );
  for (let round = 0; round < ROUNDS / 2; round++) {
    for (const publisher of publishers)
      publisher.publish(stage.prng.pick(["script", "script", "transaction"] as const));
    stage.until("the replies", () => publishers.every((publisher) => publisher.isIdle()));
  }
  const count = (ROUNDS / 2) * publishers.length;
  stage.until("the messages", () => subscribers.every(({ received }) => received.size >= count));
}

const concurrentScripts: Scenario = {
  name: "concurrent-scripts",
  about:
    "scripts at all nodes publish their times, before and after a failover and a restart from a snapshot",
  members: 3,
  hasServers: true,
  play(stage) {
    const clients = new PubSubClients(stage.prng.fork());
    publishConcurrently(stage, clients);
    const leader = stage.servingLeader();
    stage.kill(leader);
    publishConcurrently(stage, clients);
    const next = stage.servingLeader();
    compactAt(stage, next);
    stage.kill(next);
    for (const node of [leader, next]) node.start();
    publishConcurrently(stage, clients);
    clients.gaps.finish();
  },
};

export const messageScenarios: readonly Scenario[] = [
  toldOfAWrite,
  concurrentScripts,
  ...subscriberGapScenarios,
];
