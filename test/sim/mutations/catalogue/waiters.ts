/** Defects that make blocking commands lose or duplicate elements. */
import { inFaults, inScenario, type Mutation } from "../mutation.ts";

const SERVICE = "packages/node/src/engine/state-machine/waiting-service.ts";
const BLOCKED = "packages/node/src/cluster/replica/blocking/blocked-writes.ts";
const WRITE = "packages/node/src/cluster/replica/blocking/blocked-write.ts";
const GIVE_BACKS = "packages/node/src/cluster/replica/blocking/element-requeue.ts";
const HEADER = "packages/node/src/engine/state-machine/snapshot-format.ts";

const SOURCE = "An element goes to one client, and none is lost with a connection or a node";

export const waiters: readonly Mutation[] = [
  {
    id: "waiter-gone",
    bugs: [],
    title: "The first blocked client is served even if its node is down",
    source: SOURCE,
    patches: [
      {
        file: SERVICE,
        find: "return at.timeMs - waiter.presentAtMs <= CLAIM_STANDS_MS;",
        replace: "return at.timeMs >= 0;",
      },
    ],
    hunts: [inScenario("gone-waiter")],
  },
  {
    id: "waiter-left",
    bugs: [],
    title: "An element that is popped for a disconnected client is lost",
    source: SOURCE,
    patches: [
      {
        file: GIVE_BACKS,
        find: "    if (key === null || waits?.giveBack === undefined) return;\n",
        replace: "    return;\n",
      },
    ],
    hunts: [inScenario("left-waiter")],
  },
  {
    id: "waiter-sent-away",
    bugs: [],
    title: "A blocked client is released without a reply before its withdrawal is committed",
    source: SOURCE,
    patches: [
      {
        file: WRITE,
        find: "  withdraw(unanswered: () => void): void {\n",
        replace: "  withdraw(unanswered: () => void): void {\n    unanswered();\n",
      },
    ],
    hunts: [inScenario("withdrawn-waiter")],
  },
  {
    id: "waiter-timeout",
    bugs: [],
    title: "A blocked client gets its timeout reply before the timeout is committed",
    source: SOURCE,
    patches: [
      {
        file: BLOCKED,
        find: '      if (write.deadlineMs <= nowMs) write.end("timeout", () => undefined);\n',
        replace:
          "      if (write.deadlineMs <= nowMs) {\n" +
          "        write.client.replyForWrite().nullArray();\n" +
          "        write.client.writeApplied(0);\n" +
          "        this.#inLine.delete(write.waiterId!);\n" +
          "      }\n",
      },
    ],
    hunts: [inFaults(80)],
  },
  {
    id: "waiter-snapshot",
    bugs: [],
    title: "Snapshots omit the blocked clients",
    source: SOURCE,
    patches: [
      {
        file: HEADER,
        find: "    waiting: parts.waiting.clients.record(),\n",
        replace: "",
      },
    ],
    hunts: [inFaults(80)],
  },
];
