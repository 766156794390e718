/** Scenarios in which a subscriber's node misses messages, each for a different cause. */
import { readEventClasses } from "@ferrite/node/simulation";
import { PubSubClients, type Publisher } from "../../world/pubsub-clients.ts";
import type { SimNode } from "../../world/sim-node.ts";
import type { Scenario } from "./scenario.ts";
import { compactAt, writeMuch } from "./snapshots.ts";
import type { Stage } from "./stage.ts";

/** The time in which a gap must be noticed. */
const NOTICE_MS = 12_000;
const STALENESS_MS = 1000;

interface Cast {
  readonly stage: Stage;
  readonly leader: SimNode;
  /** The publisher's node. */
  readonly near: SimNode;
  /** The subscriber's node. */
  readonly far: SimNode;
  /** Publishes and waits for the reply. */
  readonly publish: Publisher["publish"];
}

function gapScenario(
  facts: Pick<Scenario, "name" | "about" | "limits">,
  kinds: readonly Parameters<PubSubClients["subscriber"]>[1][],
  play: (cast: Cast) => void,
): Scenario {
  return {
    ...facts,
    members: 3,
    hasServers: true,
    play(stage) {
      const leader = stage.servingLeader();
      stage.write(leader);
      stage.until("the nodes' start", () =>
        stage.nodes.every(
          ({ replica }) =>
            replica?.access.credentialsRefusal() === null &&
            replica.messages.subscribers() !== null,
        ),
      );
      let isSet = false;
      leader.replica!.settings.propose(
        [["keyspaceEvents", String(readEventClasses("EA"))]],
        0,
        (error) => (isSet = error === null),
      );
      stage.until("keyspace notifications", () => isSet);
      const [near, far] = stage.others(leader);
      const clients = new PubSubClients(stage.prng.fork());
      const subscribers = kinds.map((kind) => clients.subscriber(far, kind));
      stage.until("the subscriptions", () => subscribers.every(({ isConfirmed }) => isConfirmed));
      stage.run(1500);
      const publisher = clients.publisher(near);
      const publish: Cast["publish"] = (how) => {
        publisher.publish(how);
        stage.wait(() => publisher.isIdle(), 2000);
      };
      play({ stage, leader, near, far, publish });
      stage.wait(() => clients.gaps.outstanding() === null, NOTICE_MS);
      clients.gaps.finish();
    },
  };
}

function dropBatches(stage: Stage, ...to: readonly SimNode[]): void {
  stage.network.rule((_from, id, { kind }) =>
    kind === "messages" && to.some(({ member }) => member.id === id) ? "drop" : "pass",
  );
}

function missInSnapshot({ stage, leader, far, publish }: Cast, how: "event" | "script"): void {
  stage.isolate(far);
  publish(how);
  writeMuch(stage, leader);
  compactAt(stage, leader);
  stage.heal();
}

export const subscriberGapScenarios: readonly Scenario[] = [
  gapScenario(
    { name: "lost-batch", about: "a batch of messages is lost, and the next one arrives" },
    ["channel", "pattern", "shard"],
    ({ stage, far, publish }) => {
      const how = stage.prng.pick(["plain", "shard"] as const);
      publish(how);
      dropBatches(stage, far);
      publish(how);
      stage.network.passAll();
      publish(how);
    },
  ),
  gapScenario(
    {
      name: "last-message",
      about: "a node's last message reaches one other node, and then it dies",
    },
    ["channel"],
    ({ stage, near, far, publish }) => {
      stage.network.cut(near.member.id, far.member.id);
      publish("plain");
      stage.kill(near);
    },
  ),
  gapScenario(
    { name: "isolated-publisher", about: "a node without any links publishes, and then dies" },
    ["channel"],
    ({ stage, near, publish }) => {
      stage.isolate(near);
      publish("plain");
      stage.kill(near);
    },
  ),
  gapScenario(
    {
      name: "unsent-script-message",
      about: "a node dies right after it has replied to a script that published",
    },
    ["channel"],
    ({ stage, leader, near, far, publish }) => {
      dropBatches(stage, leader, far);
      publish("script");
      stage.kill(near);
    },
  ),
  gapScenario(
    { name: "dead-witness", about: "the only two nodes that have a message restart together" },
    ["channel"],
    ({ stage, leader, near, far, publish }) => {
      stage.isolate(far);
      publish("plain");
      stage.kill(near, leader);
      for (const node of [near, leader]) node.start();
      stage.heal();
    },
  ),
  gapScenario(
    {
      name: "stale-subscriber-node",
      about: "a message reaches a node whose ACL state is stale",
      limits: { aclMaxStalenessMs: STALENESS_MS },
    },
    ["channel"],
    ({ stage, far, publish }) => {
      stage.network.rule((_from, to, { kind }) =>
        kind === "raft" && to === far.member.id ? "drop" : "pass",
      );
      stage.run(STALENESS_MS * 1.5);
      publish("plain");
      stage.network.passAll();
    },
  ),
  gapScenario(
    { name: "events-in-a-snapshot", about: "a subscriber's node catches up from a snapshot" },
    ["events"],
    (cast) => missInSnapshot(cast, "event"),
  ),
  gapScenario(
    { name: "message-in-a-snapshot", about: "a node gets a script that published in a snapshot" },
    ["channel"],
    (cast) => missInSnapshot(cast, "script"),
  ),
];
