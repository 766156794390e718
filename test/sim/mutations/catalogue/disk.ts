/** Defects in log durability and recovery. */
import { inFaults, inScenario, type Mutation } from "../mutation.ts";

const ACTIVE = "packages/storage/src/disk/log/active-segment.ts";
const LOADING = "packages/storage/src/disk/snapshots/snapshot-loading.ts";
const OPENING = "packages/storage/src/disk/log/log-opening.ts";
const READY_WRITES = "packages/node/src/cluster/replica/writes/ready-writes.ts";
const RECOVERY = "packages/storage/src/disk/log/log-recovery.ts";
const SCAN = "packages/storage/src/disk/log/record-scan.ts";

export const disk: readonly Mutation[] = [
  {
    id: "R14",
    bugs: ["R14"],
    title: "A torn log record is accepted as intact",
    source: "https://github.com/RedisLabs/redisraft/issues/54",
    patches: [
      {
        file: SCAN,
        find: "  return bodyChecksumFits(bytes, at, header) ? header : null;",
        replace:
          "  return bodyChecksumFits(bytes, at, header) || header.bodyBytes > 0 ? header : null;",
      },
    ],
    hunts: [inFaults(60)],
  },
  {
    id: "R25",
    bugs: ["R25"],
    title: "The log is written but not synced",
    source: "https://github.com/etcd-io/etcd/issues/14140",
    patches: [
      {
        file: ACTIVE,
        find: "    this.#writeDurably(bytes, this.#endBytes);",
        replace: "    this.#handle.write(bytes, this.#endBytes);",
      },
    ],
    hunts: [inFaults(30)],
  },
  {
    id: "R43",
    bugs: ["R43"],
    title: "A write counts as durable as soon as it is submitted to the log worker",
    source: "https://github.com/nats-io/nats-server/issues/7564",
    patches: [
      {
        file: READY_WRITES,
        find: "    this.#log.submit({ hardState, entries }, () => {\n      this.#onTheirWay.shift();\n      this.#events.durable(messages, entries.at(-1));\n    });",
        replace:
          "    this.#log.submit({ hardState, entries }, () => undefined);\n    this.#onTheirWay.shift();\n    this.#events.durable(messages, entries.at(-1));",
      },
    ],
    hunts: [inFaults(30)],
  },
  {
    id: "R43-order",
    bugs: ["R43"],
    title: "An acknowledgement that needs no write overtakes the pending write that it covers",
    source: "https://github.com/nats-io/nats-server/issues/7564",
    patches: [
      {
        file: READY_WRITES,
        find: "    if (last === undefined) this.#events.durable(messages, undefined);",
        replace: "    if (last !== messages) this.#events.durable(messages, undefined);",
      },
    ],
    hunts: [inFaults(60)],
  },
  {
    id: "R42",
    bugs: ["R42"],
    title: "An unreadable snapshot is deleted, and the node starts with the remaining data",
    source: "https://github.com/nats-io/nats-server/issues/7556",
    patches: [
      {
        file: LOADING,
        find: "    verifySnapshot(fileSystem, {\n",
        replace:
          "    ((...wanted: Parameters<typeof verifySnapshot>) => {\n      try {\n        return verifySnapshot(...wanted);\n      } catch {\n        wanted[0].remove(wanted[1].file);\n        return null;\n      }\n    })(fileSystem, {\n",
      },
      {
        file: LOADING,
        find: "  return snapshots;\n",
        replace: "  return snapshots.filter((snapshot) => snapshot !== null);\n",
      },
      {
        file: RECOVERY,
        find: "    if (this.#firstIndex > this.#afterIndex + 1) {",
        replace: "    if (this.#firstIndex < 0) {",
      },
    ],
    hunts: [inFaults(40)],
  },
  {
    id: "R58",
    bugs: ["R58"],
    title: "A corrupt record is truncated like a torn tail, with all committed entries after it",
    source:
      "https://blog.acolyer.org/2018/02/27/protocol-aware-recovery-for-consensus-based-storage/",
    patches: [
      {
        file: SCAN,
        find: "  const later = findRecord(bytes, offsetAfter(at, header), context);\n",
        replace:
          "  if (offsetAfter(at, header) >= at) return end - at;\n  const later = findRecord(bytes, offsetAfter(at, header), context);\n",
      },
    ],
    hunts: [inFaults(20)],
  },
  {
    id: "C27",
    bugs: [],
    title: "A record that is read back after kill -9 is acknowledged before it is synced",
    source: "Found here by the model test of the log",
    patches: [
      {
        file: OPENING,
        find: "    handle.sync();\n  } catch (error) {",
        replace: "  } catch (error) {",
      },
    ],
    hunts: [inScenario("unsynced-record")],
  },
  {
    id: "C28",
    bugs: [],
    title: "Recovery ignores that later records overwrite earlier ones",
    source: "Raft paper, 5.3",
    patches: [
      {
        file: RECOVERY,
        find: "    this.#entries.cutFrom(first);",
        replace: "    if (first <= this.#lastIndex) return;\n    this.#entries.cutFrom(first);",
      },
    ],
    hunts: [inFaults(60)],
  },
  olderCopy("copy-before-a-start", "A start is recognized by its number alone", {
    find: "(same !== undefined && same.token !== mark.token)",
    replace: "false",
  }),
  olderCopy("copy-of-a-running-node", "Peers do not remember how far a node's log has come", {
    find: "if (mark.keptIndex <= endIndex) return null;",
    replace: "if (endIndex >= 0) return null;",
  }),
];

/** A defect that lets a node vote from an older copy of its disk. Its id names the scenario that catches it. */
function olderCopy(id: string, title: string, patch: { find: string; replace: string }): Mutation {
  const file = "packages/node/src/cluster/transport/disk-history.ts";
  const source = "Raft requires that a voter keeps its votes and its log";
  return { id, bugs: [], title, source, patches: [{ file, ...patch }], hunts: [inScenario(id, 4)] };
}
