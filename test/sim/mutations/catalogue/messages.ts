/** Defects in Pub/Sub delivery. */
import { inScenario, type Mutation, type Patch } from "../mutation.ts";

const INBOX = "packages/node/src/server/pubsub/inbox.ts";
const GAP_WATCH = "packages/node/src/server/pubsub/gap-watch.ts";
const PUBSUB = "packages/node/src/server/pubsub/pubsub.ts";

/** A defect that leaves a subscriber connected although it has missed a message. Its id names the scenario that catches it. */
function gap(scenario: string, title: string, patch: Patch): Mutation {
  const source = "With Redis, a gap in a subscription always comes with a disconnect";
  const hunts = [inScenario(scenario, 4)];
  return { id: `gap-${scenario}`, bugs: [], title, source, patches: [patch], hunts };
}

/** A defect in the order of the messages or times of scripts. */
function order(id: string, title: string, patch: Patch): Mutation {
  const source = "One Redis runs scripts one after another, and publishes while it runs them";
  return {
    id,
    bugs: [],
    title,
    source,
    patches: [patch],
    hunts: [inScenario("concurrent-scripts", 4)],
  };
}

export const messages: readonly Mutation[] = [
  {
    id: "R27",
    bugs: ["R27"],
    title:
      "A Pub/Sub message overtakes the log, so its subscriber reads the value from before the write",
    source: "Redis Cluster sends messages and writes on links of their own",
    patches: [
      {
        file: INBOX,
        find: "    return this.#ports.post.appliedIndex() >= afterIndex;",
        replace: "    return afterIndex >= 0;",
      },
    ],
    hunts: [inScenario("told-of-a-write")],
  },
  gap("lost-batch", "A batch that starts after a gap is delivered like any other", {
    file: GAP_WATCH,
    find: "if (count > stream.count) this.#ports.missed(stream.kind, beforeAtMs);",
    replace: "",
  }),
  gap("last-message", "A node reports only its own position, and not those that it has received", {
    file: GAP_WATCH,
    find: "nowMs - heard.atMs < limits.POSITION_REPORT_MS",
    replace: "false",
  }),
  gap("isolated-publisher", "PUBLISH is acknowledged although no other node knows of it", {
    file: PUBSUB,
    find: "lacksWitness ||= isAlone;",
    replace: "",
  }),
  gap("unsent-script-message", "Only the client's node delivers the message of a script", {
    file: PUBSUB,
    find: "    this.deliverApplied(publication);",
    replace: "    if (isOwn) this.deliverApplied(publication);",
  }),
  gap("message-in-a-snapshot", "A snapshot skips a message without closing its subscribers", {
    file: PUBSUB,
    find: "this.#interrupt(this.#subscriptions.clientsSince(Infinity, RECEIVES[kind]));",
    replace: "",
  }),
  order("relayed-script-messages", "The client's node sends a script's message to the others", {
    file: PUBSUB,
    find: "    this.deliverApplied(publication);",
    replace: "    if (isOwn) { this.deliver(publication); this.relay(publication, null); }",
  }),
  order("time-of-the-batch", "All scripts of a batch get the same time", {
    file: "packages/node/src/engine/state-machine/request-times.ts",
    find: "Math.max(nowMs * MICROSECONDS_PER_MS, this.latest + 1)",
    replace: "nowMs * MICROSECONDS_PER_MS",
  }),
  gap("dead-witness", "The loss of a publisher together with its witness is ignored", {
    file: GAP_WATCH,
    find: "isOnlyNode || wentWithAnother",
    replace: "isOnlyNode",
  }),
  gap("stale-subscriber-node", "A message is withheld from a subscriber that stays connected", {
    file: PUBSUB,
    find: "this.#interrupt([...clients]);",
    replace: "",
  }),
  gap(
    "events-in-a-snapshot",
    "A snapshot replaces the keys without closing subscribers of events",
    {
      file: PUBSUB,
      find: "this.#interrupt(this.#subscriptions.clientsSince(Infinity, mayGetKeyspaceEvents));",
      replace: "",
    },
  ),
];
