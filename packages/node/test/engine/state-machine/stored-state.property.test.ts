/** Any state that commands can produce must load from a snapshot unchanged, without needing a repair. */
import { afterEach, expect, it, vi } from "vitest";
import { Prng } from "../../../../../test/compat/prng.ts";
import { scaled } from "../../../../../test/depth.ts";
import { familyOf } from "../../../../../test/fuzz/command-rounds.ts";
import { roundName, roundRandom, rounds } from "../../../../../test/fuzz/fuzz-seed.ts";
import type { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import { ColdMachine } from "./cold-machine.ts";
import { encodeWords, RandomWorkload, WRITES } from "./random-workload.ts";

const FAMILIES = [...new Set(WRITES.map(familyOf))];
const RUNS_PER_FAMILY = rounds(scaled(10));
const SNAPSHOTS = 4;
const STEPS_PER_SNAPSHOT = 50;

const succeeded = new Set<string>();

function summaryOf(machine: StateMachine): unknown {
  const { keyspace } = machine;
  return {
    hash: machine.stateHash(),
    keys: [0, 1].map((database) => [keyspace.sizeOf(database), keyspace.volatileSizeOf(database)]),
    bytes: keyspace.sizes.totalBytes,
    coldBytes: keyspace.cold.segments.liveBytes,
    haveDeadlines: !keyspace.deadlines.isEmpty,
  };
}

/**
 * Runs random commands on two nodes. One takes snapshots while the commands run, and the other repeatedly restarts from its own
 * snapshots.
 */
function run(family: string, random: Prng, plant?: (node: ColdMachine) => void): void {
  const [steady, restarted] = [new ColdMachine(), new ColdMachine()];
  plant?.(steady);
  const workload = new RandomWorkload([steady, restarted], random, family);
  for (let count = 0; count < SNAPSHOTS; count++) {
    const before = summaryOf(steady.machine);
    const snapshot = steady.beginSnapshot();
    restarted.restart();
    expect(summaryOf(restarted.machine)).toEqual(before);
    for (let step = 0; step < STEPS_PER_SNAPSHOT; step++) {
      workload.step();
      steady.machine.keyspace.checkInvariants();
      if (random.oneIn(3)) snapshot.step();
    }
    expect(summaryOf(snapshot.load())).toEqual(before);
  }
  restarted.restart();
  expect(summaryOf(restarted.machine)).toEqual(summaryOf(steady.machine));
  for (const name of workload.accepted) succeeded.add(name);
}

afterEach(() => vi.restoreAllMocks());

it("a snapshot restores the state that random commands produce, with values in memory and on disk", () => {
  for (let round = 0; round < RUNS_PER_FAMILY * FAMILIES.length; round++) {
    const family = FAMILIES[round % FAMILIES.length];
    try {
      run(family, roundRandom(round));
    } catch (cause) {
      throw new Error(`${family} failed in ${roundName(round)}`, { cause });
    }
  }
  const unproven = WRITES.map(({ name }) => name).filter((name) => !succeeded.has(name));
  expect(unproven.length / WRITES.length, unproven.join()).toBeLessThan(0.1);
});

const DEFECTS: readonly (readonly [string, family: string, RegExp, (node: ColdMachine) => void])[] =
  [
    [
      "RESTORE leaves a hash out of the index of expiring fields",
      "hash",
      /is not listed/,
      ({ machine }) => vi.spyOn(machine.keyspace.deadlines, "ensureListed").mockReturnValue(),
    ],
    [
      "RENAME leaves the old name in the index of expiring fields",
      "hash",
      /is listed whose elements/,
      ({ machine }) => vi.spyOn(machine.keyspace.hashes.paged, "leaveKey").mockReturnValue(),
    ],
    [
      "SWAPDB does not swap the indexes of expiring fields",
      "hash",
      /listed/,
      ({ machine }) =>
        vi.spyOn(machine.keyspace.hashes.paged.calendar, "exchange").mockReturnValue(),
    ],
    [
      "a deleted on-disk value still counts towards its segment file",
      "string",
      /miscounted/,
      ({ machine }) => vi.spyOn(machine.keyspace.cold.segments, "release").mockReturnValue(),
    ],
  ];

it.each(DEFECTS)(
  "the snapshot property test detects a deliberate bug: %s",
  (_name, family, message, plant) => {
    expect(() => {
      for (let seed = 0; seed < 10; seed++) run(family, new Prng(seed), plant);
    }).toThrow(message);
  },
);

it("replicas stay equal when they replay a log of release 0.3.0 in which RESTORE dropped a hash from the index of expiring fields", () => {
  const [replaying, restarted] = [0, 1].map(() => new ColdMachine(undefined, 11));
  for (const node of [replaying, restarted]) {
    node.apply(["HSET h b 1", "HEXPIRE h 7200 FIELDS 1 b"]);
    const script = "return redis.call('RESTORE', 'h', 0, redis.call('DUMP', 'h'), 'REPLACE')";
    expect(node.apply([encodeWords(["EVAL", script, "0"])])).toBe("+OK\r\n");
  }
  restarted.restart();
  expect(summaryOf(restarted.machine)).toEqual(summaryOf(replaying.machine));
  expect(!replaying.machine.keyspace.deadlines.isEmpty).toBe(false);
  for (const node of [replaying, restarted]) node.raiseLevel(12);
  expect(summaryOf(restarted.machine)).toEqual(summaryOf(replaying.machine));
  expect(!replaying.machine.keyspace.deadlines.isEmpty).toBe(true);
});
