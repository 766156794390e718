/**
 * Tests one node's rules for safe mode, in which members vote on skipping a command that keeps crashing them. The simulator's crash
 * loop scenarios cover the vote itself.
 */
import { EntryKind, type Entry } from "@ferrite/raft";
import { expect, it } from "vitest";
import { emptyState } from "../../../src/app/backup/loaded-state.ts";
import {
  afterFinishing,
  afterRestart,
  NO_PROGRESS,
  type ApplyProgress,
} from "../../../src/cluster/replica/safe-mode/apply-progress.ts";
import {
  AUTOMATIC_RETRY_MS,
  REPLY_AGE_MS_MAX,
  SafeMode,
  type SafeModePorts,
} from "../../../src/cluster/replica/safe-mode/safe-mode.ts";
import {
  SKIP_VOTES_MAX,
  type SkipState,
  type SkipVote,
} from "../../../src/cluster/replica/safe-mode/skip-votes.ts";
import {
  BatchBuilder,
  BatchKind,
  NO_ORIGIN,
  stamp,
} from "../../../src/engine/state-machine/batch.ts";

const PLACE = { index: 1, term: 1, command: 1 };
const LATE_MS = 30_000;
const members = ["self", "peer"];
const machine = emptyState("11111111-1111-4111-8111-111111111111", {
  voters: ["self"],
  votersOutgoing: [],
  learners: ["peer"],
  learnersNext: [],
});

function entry(index: number, timeMs = 0): Entry {
  const builder = new BatchBuilder(BatchKind.Commands);
  const record = Buffer.from("*2\r\n$4\r\nINCR\r\n$1\r\nk\r\n");
  builder.add(record, 0, record.length, 0);
  const data = builder.seal(NO_ORIGIN);
  stamp(data, { timeMs, seed: 0 });
  return { index, term: 1, kind: EntryKind.Normal, data };
}

function die(progress: ApplyProgress, running = PLACE): ApplyProgress {
  return afterRestart({ ...progress, running });
}

function start(
  given: Partial<SafeModePorts> & {
    progress?: ApplyProgress;
    votes?: SkipVote[];
    tail?: Entry[];
  } = {},
): SafeMode {
  const safeMode = new SafeMode(given.progress ?? die(die(NO_PROGRESS)), given.votes ?? [], {
    nodeId: "self",
    lateWriteMsMax: LATE_MS,
    monotonicMs: () => 0,
    machine: () => machine,
    hasFinished: () => false,
    save: () => true,
    send: () => undefined,
    entered: () => undefined,
    ...given,
  });
  safeMode.holds(entry(1), given.tail ?? [], () => undefined);
  observe(safeMode, "pending");
  return safeMode;
}

function observe(safeMode: SafeMode, state: SkipState, from = "peer"): void {
  safeMode.receive(from, { kind: "skipState", ...PLACE, members, state, wantsReply: false });
}

const once = die(NO_PROGRESS);
const otherTerm = { ...PLACE, term: 2 };

it.each([
  ["one crash", once, false],
  ["two crashes", die(once), true],
  ["a restart in safe mode", afterRestart(die(once)), true],
  ["crashes in different commands", die(die(NO_PROGRESS, { ...PLACE, command: 2 })), false],
  ["a success between two crashes", die(afterFinishing(once, PLACE)), false],
  ["crashes in an entry that is not on disk", die(die(NO_PROGRESS, otherTerm), otherTerm), false],
])(
  "a node enters safe mode only if the same command in its log crashed it twice in a row (case: %s)",
  (_name, progress, isHolding) => {
    expect(start({ progress }).isHolding).toBe(isHolding);
  },
);

it("a node in safe mode refuses to skip a command that it has applied successfully before, and retries the command later", () => {
  let nowMs = 0;
  const safeMode = start({ hasFinished: () => true, monotonicMs: () => nowMs });
  safeMode.tick();
  expect(safeMode.request("skip", PLACE)).toContain("already applied by self");
  nowMs = AUTOMATIC_RETRY_MS;
  safeMode.tick();
  expect(safeMode.isHolding).toBe(false);
});

it("a node in safe mode refuses to skip a command if the Raft log contains a client's write from long after that command", () => {
  expect(start({ tail: [entry(2, LATE_MS)] }).request("skip", PLACE)).toBeNull();
  expect(start({ tail: [entry(2, LATE_MS + 1)] }).request("skip", PLACE)).toContain("long after");
});

it("a node in safe mode refuses to skip a command if a learner has stopped replying", () => {
  let nowMs = 0;
  const safeMode = start({ monotonicMs: () => nowMs });
  nowMs = REPLY_AGE_MS_MAX + 1;
  expect(safeMode.request("skip", PLACE)).toContain("no reply from peer");
});

it("a node in safe mode does not vote to skip a command if it cannot store the vote", () => {
  const votes = Array.from({ length: SKIP_VOTES_MAX }, (_, at): SkipVote => ({
    index: 2 + at,
    command: 1,
    state: "refused",
    members,
  }));
  for (const safeMode of [start({ save: () => false }), start({ votes })]) {
    expect(safeMode.request("skip", PLACE)).toContain("could not be stored");
    expect(safeMode.votes.stateOf(PLACE)).toBe("pending");
  }
});

it("a node that has voted to skip a command applies it only after a member that takes part in the vote has refused the skip", () => {
  const safeMode = start();
  expect(safeMode.request("skip", PLACE)).toBeNull();
  expect(safeMode.request("retry", PLACE)).toContain("already voted");
  observe(safeMode, "applied");
  observe(safeMode, "refused", "a later member");
  expect(safeMode.admit(entry(1))).toBeNull();
  observe(safeMode, "refused");
  expect(safeMode.admit(entry(1))).toEqual(entry(1));
});
