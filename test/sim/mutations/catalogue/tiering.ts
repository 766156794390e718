/** Defects in writing, reading, fetching and deleting the segments of cold values. */
import { inScenario, type Hunt, type Mutation } from "../mutation.ts";

const COLD_FILES = "packages/storage/src/disk/cold/cold-files.ts";
const COMPACTOR = "packages/node/src/cluster/replica/tiering/compactor.ts";
const ERRORS = "packages/storage/src/keyspace/entries/errors.ts";
const FETCHER = "packages/node/src/cluster/replica/tiering/segment-fetcher.ts";
const FILES = "packages/node/src/cluster/replica/tiering/segment-files.ts";
const GATE = "packages/node/src/cluster/replica/tiering/entry-gate.ts";
const INSTALLER = "packages/node/src/cluster/replica/snapshots/snapshot-installer.ts";
const LIVE = "packages/storage/src/keyspace/entries/live-entries.ts";
const LOST = "packages/node/src/cluster/replica/safe-mode/lost-values.ts";
const MANAGER = "packages/node/src/cluster/replica/snapshots/snapshot-manager.ts";
const REPAIRS = "packages/node/src/cluster/replica/tiering/segment-repairs.ts";
const SPILLER = "packages/node/src/cluster/replica/eviction/spiller.ts";
const SPILLS = "packages/node/src/engine/state-machine/spills.ts";
const TIER = "packages/node/src/cluster/replica/tiering/cold-tier.ts";
/** With this patch, every read of a value on disk blocks the event loop instead of waiting asynchronously. */
const NO_WAITS = {
  file: "packages/node/src/cluster/replica/tiering/cold-wait.ts",
  find: "export const WAITS_MAX = 256;",
  replace: "export const WAITS_MAX = 0;",
};
const WIDE = "packages/storage/src/keyspace/entries/wide-entries.ts";
const WRITING = "packages/storage/src/disk/cold/cold-files.ts";

/** The indexes in `STEP_CASES` at which all nodes lose their unsynced data. */
const WRITING_STEPS = 2;
const COMPACTING_STEPS = 5;
const DELETING_STEPS = 8;
const RECEIVING_STEPS = 11;

function inRandomRuns(firstSeed: number): Hunt {
  return { in: "faults", firstSeed, seedsMax: 30 };
}

function inSteps(firstSeed: number): Hunt {
  return { in: "segment-steps", firstSeed, seedsMax: 1 };
}

export const tiering: readonly Mutation[] = [
  {
    id: "snapshot-before-segments",
    bugs: [],
    title: "A snapshot is committed before its segments are durable",
    source: "A snapshot on disk has durable files for all its segments",
    patches: [
      {
        file: MANAGER,
        find: "(cold === undefined ? done(null) : cold.files.whenWritten(done))",
        replace: "done(null)",
      },
    ],
    hunts: [inSteps(WRITING_STEPS)],
  },
  {
    id: "segment-not-synced",
    bugs: [],
    title: "A segment's file is renamed without a sync",
    source: "A snapshot on disk has durable files for all its segments",
    patches: [
      {
        file: WRITING,
        find: "if (error === null && isSyncDue) file.sync(next);",
        replace: "if (error === null && isSyncDue) next(null);",
      },
    ],
    hunts: [inSteps(WRITING_STEPS)],
  },
  {
    id: "segment-name-not-synced",
    bugs: [],
    title: "The directory is not synced after a segment's file is renamed",
    source: "A snapshot on disk has durable files for all its segments",
    patches: [
      {
        file: COLD_FILES,
        find: "      files.syncDirectory(directory, (error) => {",
        replace: "      files.list(directory, (error) => {",
      },
    ],
    hunts: [inSteps(WRITING_STEPS)],
  },
  {
    id: "sweep-ignores-snapshot",
    bugs: [],
    title: "The sweep deletes a file that the newest snapshot names",
    source: "A snapshot on disk has durable files for all its segments",
    patches: [{ file: FILES, find: " && !saved.has(id) && ", replace: " && " }],
    hunts: [inSteps(DELETING_STEPS)],
  },
  {
    id: "received-before-segments",
    bugs: [],
    title: "A received snapshot is committed before its segments are durable",
    source: "A snapshot on disk has durable files for all its segments",
    patches: [
      {
        file: INSTALLER,
        find: " || !current.isWhole || current.lacksSegments) return;",
        replace: " || !current.isWhole) return;",
      },
    ],
    hunts: [inSteps(RECEIVING_STEPS)],
  },
  {
    id: "segment-given-up-early",
    bugs: [],
    title: "A segment counts as lost although only a follower could be asked for it",
    source: "A snapshot on disk has durable files for all its segments",
    patches: [
      { file: FETCHER, find: 'fetch.failure === "missing" && !isConclusive', replace: "false" },
    ],
    hunts: [inScenario("segment-source-gone", 3)],
  },
  {
    id: "doubted-segment-withheld",
    bugs: [],
    title: "A node does not serve a segment after one failed read of it",
    source: "A snapshot on disk has durable files for all its segments",
    patches: [
      {
        file: TIER,
        find: "if (!this.files.hasCopy(segment)) {",
        replace: "if (!this.files.has(segment)) {",
      },
    ],
    hunts: [inScenario("segments-after-read-errors", 3)],
  },
  {
    id: "silent-peer-asked-first",
    bugs: [],
    title: "Every fetch waits for a peer that has never replied",
    source: "One peer with a hung disk must not stall a follower that catches up",
    patches: [{ file: FETCHER, find: "this.#silentPeers.add(fetch.peer);", replace: "" }],
    hunts: [inScenario("segment-peer-silent", 3)],
  },
  {
    id: "quota-reached-early",
    bugs: [],
    title: "The quota counts as reached when a thousandth of it is used",
    source: "No write gets OOM while values can move to disk",
    patches: [
      {
        file: SPILLER,
        find: "> maxDiskBytes * QUOTA_FREE_PART_MIN;",
        replace: "> maxDiskBytes * 0.999;",
      },
    ],
    hunts: [inRandomRuns(1_000_003)],
  },
  {
    id: "quota-ignored",
    bugs: [],
    title: "The cold values are not counted towards the quota",
    source: "maxdisk limits the total length of the cold values",
    patches: [
      { file: SPILLER, find: " - keyspace.cold.segments.liveBytes - comingBytes;", replace: ";" },
      { file: SPILLS, find: "maxDiskBytes - cold.segments.liveBytes;", replace: "Infinity;" },
    ],
    hunts: [inRandomRuns(1_000_006)],
  },
  {
    id: "segments-fetched-again",
    bugs: [],
    title: "A follower also fetches the segments that it already has",
    source: "A follower that catches up fetches only the segments that it lacks",
    patches: [
      {
        file: TIER,
        find: "const lacking = segments.filter((segment) => !this.files.has(segment));",
        replace: "const lacking = [...segments];",
      },
      {
        file: TIER,
        find: "has: (segment) => this.files.has(segment),",
        replace: "has: () => false,",
      },
    ],
    hunts: [inSteps(RECEIVING_STEPS)],
  },
  {
    id: "cold-read-unchecked",
    bugs: [],
    title: "A cold value is not compared with its checksum",
    source: "A corrupt segment never produces a wrong reply or a replica that diverges",
    patches: [
      {
        file: TIER,
        find: "error === null && isIntact(bytes, place.lengthBytes, place.checksum)",
        replace: "error === null",
      },
    ],
    hunts: [inScenario("segments-damaged", 3)],
  },
  {
    id: "blocking-read-unchecked",
    bugs: [],
    title: "A cold value that a blocking read returns is not compared with its checksum",
    source: "A corrupt segment never produces a wrong reply or a replica that diverges",
    patches: [
      {
        file: TIER,
        find: "if (!isIntact(bytes, place.lengthBytes, place.checksum)) throw mismatch(place);",
        replace: "",
      },
      NO_WAITS,
    ],
    hunts: [inScenario("segment-in-script", 3)],
  },
  {
    id: "fetched-segment-unchecked",
    bugs: [],
    title: "A segment from a peer is not compared with its checksum",
    source: "A corrupt segment never produces a wrong reply or a replica that diverges",
    patches: [
      {
        file: FETCHER,
        find: "!isIntact(bytes, range.lengthBytes, range.checksum)",
        replace: "false",
      },
    ],
    hunts: [inScenario("segments-damaged", 3)],
  },
  {
    id: "repaired-value-not-stored",
    bugs: [],
    title: "A value from a peer is not merged into the node's own copy of its segment",
    source: "A value that is intact on any member stays readable on all",
    patches: [{ file: REPAIRS, find: "else bytes.set(value, bad[at].offsetBytes);", replace: "" }],
    hunts: [inScenario("values-corrupt-everywhere", 3)],
  },
  {
    id: "member-ahead-ignored",
    bugs: [],
    title: "A node that lacks a value does not notice that a member has applied the entry",
    source: "Apply never waits forever",
    patches: [{ file: LOST, find: "replies.some(({ isAhead }) => isAhead)", replace: "false" }],
    hunts: [inScenario("lost-value-applied", 3)],
  },
  {
    id: "lost-value-skipped-alone",
    bugs: [],
    title: "A node skips a command whose value it lacks, without the other members",
    source: "A corrupt segment never produces a wrong reply or a replica that diverges",
    patches: [
      { file: LOST, find: "replies.length < others.length", replace: "false" },
      {
        file: LOST,
        find: "votes.vote(place, members)",
        replace: "votes.vote(place, [this.#nodeId])",
      },
    ],
    hunts: [inScenario("lost-value-in-log", 3)],
  },
  {
    id: "apply-goes-on-unread",
    bugs: [],
    title: "Apply continues after a cold value was unreadable",
    source: "A corrupt segment never produces a wrong reply or a replica that diverges",
    patches: [{ file: ERRORS, find: ' || this.code === "COLD_UNREADABLE"', replace: "" }],
    hunts: [inScenario("segment-in-script", 3)],
  },
  {
    id: "apply-reads-blocking",
    bugs: [],
    title: "An entry is applied before its cold values are loaded",
    source: "A cold read does not block other clients",
    patches: [
      { file: GATE, find: "    if (load?.isDone === false) return false;\n", replace: "" },
      NO_WAITS,
    ],
    hunts: [inScenario("cold-values-modified", 3)],
  },
  {
    id: "cold-bytes-kept",
    bugs: [],
    title: "Overwriting or deleting a cold value does not release its bytes",
    source: "Disk use stays below twice the live data",
    patches: [
      { file: WIDE, find: "return this.#stubs!.release(this.stubOf(ref));", replace: "return;" },
    ],
    hunts: [inScenario("segment-lost", 3)],
  },
  {
    id: "segments-not-compacted",
    bugs: [],
    title: "Segments that are mostly unused are never compacted",
    source: "Disk use stays below twice the live data",
    patches: [
      { file: COMPACTOR, find: "if (sealed.size === 0 || ", replace: "if (sealed.size >= 0 || " },
    ],
    hunts: [inSteps(COMPACTING_STEPS)],
  },
  {
    id: "spill-unseen-by-snapshot",
    bugs: [],
    title: "A value moves to disk without being preserved for a running snapshot",
    source: "A snapshot holds the state at its index",
    patches: [
      {
        file: LIVE,
        find: "valueBuffer(ref);\n    this.epochs.preserve(this.store, ref, this.hashOf(ref));",
        replace: "valueBuffer(ref);",
      },
    ],
    hunts: [inScenario("spill-during-snapshot", 3)],
  },
  {
    id: "cold-value-modified-in-place",
    bugs: [],
    title: "A write of the same length modifies a cold value in place",
    source: "A segment never changes",
    patches: [
      {
        file: LIVE,
        find: "if (entries.wide.isCold(ref)) return this.resizeValue(",
        replace:
          "if (entries.wide.isCold(ref) && entries.valueLength(ref) === length) return ref;\n    if (entries.wide.isCold(ref)) return this.resizeValue(",
      },
    ],
    hunts: [inScenario("cold-values-modified", 3)],
  },
  {
    id: "unwritten-segment-dropped",
    bugs: [],
    title: "A segment that a full disk has refused is dropped",
    source: "A full disk gives NOSPACE and loses nothing",
    patches: [
      {
        file: FILES,
        find: "      if (error !== null) return this.#writeFailed(error);",
        replace:
          "      if (error !== null) this.#dequeue(next);\n      if (error !== null) return this.#writeFailed(error);",
      },
    ],
    hunts: [inScenario("segments-without-space", 3)],
  },
];
