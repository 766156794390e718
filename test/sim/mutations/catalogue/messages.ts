/** Defects in Pub/Sub delivery. */
import { inScenario, type Mutation } from "../mutation.ts";

const INBOX = "packages/node/src/server/pubsub/inbox.ts";

export const messages: readonly Mutation[] = [
  {
    id: "R27",
    bugs: ["R27"],
    title:
      "Messages overtake the log: who is told of a write and reads the key finds what was before",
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
];
