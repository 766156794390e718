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
  gap("unsent-script-message", "A node does not expect the message of a script in the log", {
    file: PUBSUB,
    find: "this.#gaps.logged(origin, index);",
    replace: "return;",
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
