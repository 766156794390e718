/** Defects in taking, sending, installing and restoring snapshots, and in log compaction. */
import { inFaults, inScenario, type Mutation } from "../mutation.ts";

const FORMAT = "packages/node/src/engine/state-machine/snapshot-format.ts";
const FOLLOWER = "packages/raft/src/follower.ts";
const INSTALLER = "packages/node/src/cluster/replica/snapshots/snapshot-installer.ts";
const KEEPER = "packages/node/src/cluster/replica/snapshots/snapshot-manager.ts";
const HEADER = "packages/node/src/engine/state-machine/snapshot-format.ts";
const RECEIVER = "packages/raft/src/snapshot-receiver.ts";
const SEGMENTED = "packages/storage/src/disk/log/segmented-log.ts";
const SINK = "packages/storage/src/disk/snapshots/file-snapshot-sink.ts";
const TAKER = "packages/node/src/cluster/replica/snapshots/snapshot-taker.ts";

export const snapshots: readonly Mutation[] = [
  {
    id: "R02",
    bugs: ["R02"],
    title: "The keys of a snapshot are not restored, so a failover loses them",
    source: "https://github.com/RedisLabs/redisraft/issues/14",
    patches: [
      {
        file: FORMAT,
        find: "    if (this.#head === null) return this.#restore.write(bytes);",
        replace: "    if (this.#head === null) return;",
      },
      {
        file: FORMAT,
        find: "    if (read.rest.length > 0) this.#restore.write(read.rest);\n",
        replace: "",
      },
      { file: FORMAT, find: "    this.#restore.end();\n", replace: "" },
    ],
    hunts: [inFaults(10)],
  },
  {
    id: "databases-lost",
    bugs: [],
    title: "Snapshots omit each key's database, so a restored node has all keys in database 0",
    source: "A restored node equals one that replayed the log",
    patches: [
      {
        file: "packages/storage/src/keyspace/entries/snapshot-writer.ts",
        find: "kindBitsOf(this.#databases[entries.partitionOf(ref)])",
        replace: "kindBitsOf(0)",
      },
    ],
    hunts: [inFaults(10)],
  },
  {
    id: "R09",
    bugs: ["R09"],
    title: "Appends are accepted while a snapshot is being installed",
    source: "https://github.com/RedisLabs/redisraft/issues/42",
    patches: [
      {
        file: FOLLOWER,
        find: "    this.#observe(request.from);\n    if (this.#receiver.isInstalling()) {",
        replace:
          "    this.#observe(request.from);\n    if (this.#receiver.isInstalling() && request.commit < 0) {",
      },
    ],
    hunts: [inScenario("appends-meanwhile")],
  },
  {
    id: "R28",
    bugs: ["R28"],
    title: "A snapshot older than the commit index is installed",
    source: "https://github.com/etcd-io/etcd/issues/18055",
    patches: [
      {
        file: RECEIVER,
        find: "    return meta.index <= this.#state.commitIndex;",
        replace: "    return meta.index < 0;",
      },
    ],
    hunts: [inScenario("old-snapshot")],
  },
  {
    id: "C06",
    bugs: [],
    title: "Chunks of two leaders' snapshots are combined",
    source: "Raft paper, section 7; found here by review",
    patches: [
      {
        file: RECEIVER,
        find: "      this.#term === chunk.term &&\n      isSameSource(this.#source, chunk.source ?? null) &&\n      this.#meta?.index === chunk.meta.index &&\n      this.#meta.sizeBytes === chunk.meta.sizeBytes;\n    if (!same) {",
        replace:
          "      this.#meta !== null;\n    if (same) {\n      this.#meta = chunk.meta;\n      this.#term = chunk.term;\n    } else {",
      },
      {
        file: INSTALLER,
        find: "      incoming.meta.index !== chunk.meta.index ||\n      incoming.meta.term !== chunk.meta.term ||\n",
        replace: "",
      },
    ],
    hunts: [inScenario("two-snapshots")],
  },
  {
    id: "C30",
    bugs: [],
    title: "Chunks of two nodes' snapshots of the same index are combined",
    source: "Found here while adding snapshot transfers from followers",
    patches: [
      {
        file: RECEIVER,
        find: "      isSameSource(this.#source, chunk.source ?? null) &&\n",
        replace: "",
      },
    ],
    hunts: [inScenario("lent-snapshot")],
  },
  {
    id: "R10",
    bugs: ["R10"],
    title: "The log is compacted before the snapshot that replaces it is durable",
    source: "https://github.com/RedisLabs/redisraft/issues/43",
    patches: [
      {
        file: KEEPER,
        find: "    const loggedBefore = this.#logBytesSince;\n",
        replace:
          "    const loggedBefore = this.#logBytesSince;\n    this.replica.ports.log.compact(this.replica.machine.appliedIndex);\n",
      },
    ],
    hunts: [inScenario("snapshot-and-power")],
  },
  {
    id: "R16",
    bugs: ["R16"],
    title: "A snapshot file is renamed before its contents are synced",
    source: "https://github.com/RedisLabs/redisraft/issues/654",
    patches: [
      {
        file: SINK,
        find: "this.#append(end, () => undefined);\n    this.#add(sync);",
        replace: "this.#append(end, () => undefined);",
      },
    ],
    hunts: [inScenario("snapshot-and-power")],
  },
  {
    id: "R16-name",
    bugs: ["R16"],
    title: "The log is compacted before the snapshot's directory entry is synced",
    source: "https://github.com/RedisLabs/redisraft/issues/654",
    patches: [
      {
        file: SINK,
        find: "(_, done) => this.#files.syncDirectory(this.#target.directory, done),",
        replace: "(_, done) => done(null),",
      },
    ],
    hunts: [inScenario("snapshot-and-power")],
  },
  {
    id: "R22",
    bugs: ["R22"],
    title: "A snapshot's index is one higher than its last applied entry",
    source: "https://github.com/etcd-io/etcd/issues/13766",
    patches: [
      {
        file: TAKER,
        find: "      index: machine.appliedIndex,",
        replace: "      index: machine.appliedIndex + 1,",
      },
    ],
    hunts: [inFaults(30)],
  },
  {
    id: "R22-mix",
    bugs: ["R22"],
    title: "A snapshot's header omits the sessions, so it does not match its index",
    source: "https://github.com/etcd-io/etcd/issues/13766",
    patches: [
      {
        file: TAKER,
        find: "    this.#walk = machine.keyspace.beginSnapshot();\n    this.#write(encodeHeader(machine.header()));",
        replace:
          "    this.#walk = machine.keyspace.beginSnapshot();\n    const { header } = machine;\n    this.#write(encodeHeader({ ...header.call(machine), sessions: [] }));",
      },
    ],
    hunts: [inFaults(30)],
  },
  {
    id: "R22-room",
    bugs: ["R22"],
    title: "A snapshot is taken after the keys were dropped to free memory for a received snapshot",
    source: "Thesis, 5.1",
    patches: [
      { file: KEEPER, find: "    if (this.replica.service.lacksKeys) return;\n", replace: "" },
    ],
    hunts: [inScenario("no-room-for-both")],
  },
  {
    id: "R26",
    bugs: ["R26"],
    title: "Compaction removes segments that the snapshot does not cover",
    source: "https://github.com/etcd-io/etcd/issues/14685",
    patches: [
      {
        file: SEGMENTED,
        find: "this.#segments.length > 1 && this.#segments[0].lastIndex <= index;",
        replace: "index > 0 && this.#segments.length > 1;",
      },
    ],
    hunts: [inScenario("snapshot-and-power")],
  },
  {
    id: "C25",
    bugs: ["R12"],
    title: "Restoring a snapshot does not restore the sessions",
    source: "Thesis, 6.3",
    patches: [
      {
        file: HEADER,
        find: "  parts.sessions.restore(header.sessions);\n",
        replace: "",
      },
    ],
    hunts: [inFaults(30)],
  },
];
