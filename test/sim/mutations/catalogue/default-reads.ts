/** Each defect lets a read miss an acknowledged write, either with the default settings or at the start of a session. */
import { inFaults, inScenario, type Mutation } from "../mutation.ts";

const CLIENT = "packages/node/src/server/redis/client/client-stream.ts";
const DISPATCHER = "packages/node/src/server/redis/dispatch/dispatcher.ts";
const PIPELINE = "packages/node/src/server/redis/dispatch/pipeline.ts";
const APPLY = "packages/node/src/engine/state-machine/internal-writes-in-apply.ts";
const ORIGIN = { bugs: [], source: "packages/node/src/cluster/replica/reads/DESIGN.md" };

export const defaultReads: readonly Mutation[] = [
  {
    ...ORIGIN,
    id: "C32-first",
    title: "A session's first read is not confirmed",
    patches: [{ file: CLIENT, find: "!this.#hasConfirmedRead || ", replace: "" }],
    hunts: [inScenario("session-behind")],
  },
  {
    ...ORIGIN,
    id: "C32-failed",
    title: "A failed confirmation counts as a session's first read",
    patches: [
      {
        file: DISPATCHER,
        find: "if (reads.errorText !== null) return",
        replace: "client.readWasConfirmed();\nif (reads.errorText !== null) return",
      },
    ],
    hunts: [inScenario("session-behind")],
  },
  {
    ...ORIGIN,
    id: "C32-new-leader",
    title: "A new leader serves session reads at once",
    patches: [{ file: CLIENT, find: " || writePath.isNewLeader()", replace: "" }],
    hunts: [inScenario("session-at-new-leader")],
  },
  {
    ...ORIGIN,
    id: "C32-old-write",
    title: "A read is confirmed by a write that was submitted before the read arrived",
    patches: [
      { file: PIPELINE, find: " && this.#writes.added > this.#writesBeforeArrival", replace: "" },
    ],
    hunts: [inScenario("read-behind-old-write")],
  },
  {
    ...ORIGIN,
    id: "C32-failed-write",
    title: "A read runs although the write that should confirm it has failed",
    patches: [{ file: PIPELINE, find: "this.#hasLastWriteFailed = true;", replace: "" }],
    hunts: [inScenario("read-behind-failed-write")],
  },
  {
    ...ORIGIN,
    id: "C32-leader",
    title: "The leader's lease read does not wait for its commit index",
    patches: [
      {
        file: "packages/node/src/cluster/replica/components.ts",
        find: "> 0 ? this.core.commitIndex() : Infinity",
        replace: "> 0 ? this.machine.appliedIndex : Infinity",
      },
    ],
    hunts: [inScenario("leader-unapplied")],
  },
  {
    ...ORIGIN,
    id: "C32-default",
    title: "A new cluster starts with session reads",
    patches: [
      { file: APPLY, find: "settings.adoptNewDefaults();", replace: "void settings;" },
      { file: APPLY, find: "settings.replaceSessionDefault();", replace: "void settings;" },
    ],
    hunts: [inFaults(20)],
  },
];
