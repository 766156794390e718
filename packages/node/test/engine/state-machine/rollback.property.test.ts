/**
 * Scripts and transactions of random writes are stopped at a random step. One node applies them, a second applies them between
 * restarts from its snapshots, and a third never sees them. All three must have the same state throughout.
 */
import { hash } from "node:crypto";
import { Keyspace, type ValueExport } from "@ferrite/storage";
import { afterEach, expect, it, vi } from "vitest";
import { EntryJournal } from "../../../../storage/src/keyspace/entries/entry-journal.ts";
import { TreeWatchers } from "../../../../storage/src/keyspace/pages/pages.ts";
import { findText, textRange } from "../../../../storage/test/keyspace/keyspace-model.ts";
import { Prng } from "../../../../../test/compat/prng.ts";
import { atDepth } from "../../../../../test/depth.ts";
import { familyOf } from "../../../../../test/fuzz/command-rounds.ts";
import { KEYS } from "../../../../../test/fuzz/described-requests.ts";
import { roundName, roundRandom, rounds } from "../../../../../test/fuzz/fuzz-seed.ts";
import { valueDigest } from "../../../src/server/commands/debug/content-digest.ts";
import { SearchIndexes } from "../../../src/engine/commands/search-indexes.ts";
import { SketchValue } from "../../../src/engine/commands/sketch/sketch-value.ts";
import { ChangeStamps } from "../../../src/engine/state-machine/change-stamps.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";
import { ColdMachine, transactionOf } from "./cold-machine.ts";
import { encodeWords, RandomWorkload, WRITES } from "./random-workload.ts";

const FAMILIES = [...new Set(WRITES.map(familyOf))];
const RUNS_PER_FAMILY = rounds(atDepth(1, 6));
const STOPS = 24;
const STOPS_PER_SNAPSHOT = 6;

/** ARGV[1] selects how the script ends. The commands to run follow, each as a word count and then the words. */
const SCRIPT = `
  local at = 2
  while at <= #ARGV do
    redis.pcall(unpack(ARGV, at + 1, at + ARGV[at]))
    at = at + 1 + ARGV[at]
  end
  if ARGV[1] == 'abort' then pcall(redis.abort, 'planned') end
  if ARGV[1] == 'work' then while true do string.find(string.rep('x', 100000), 'y', 1, true) end end
  if ARGV[1] == 'memory' then return string.rep('x', 1e8) end`;
const SCRIPT_HASH = hash("sha1", SCRIPT);
/** These commands can appear in transactions but not in scripts. */
const NOT_FOR_SCRIPTS = [
  ["SCRIPT", "LOAD", "return 1"],
  ["FUNCTION", "LOAD", "REPLACE", "#!lua name=x\nredis.register_function('f', function() end)"],
  ["FUNCTION", "FLUSH"],
  ["FT.CREATE", "x", "SCHEMA", "x", "TAG"],
];

function scriptOf(ending: string, writes: readonly (readonly string[])[]): Buffer {
  const words = writes.flatMap((write) => [String(write.length), ...write]);
  return encodeWords(["EVALSHA", SCRIPT_HASH, "0", ending, ...words]);
}

function randomRequest(workload: RandomWorkload, random: Prng, stops: boolean): Buffer {
  const writes = (): string[][] =>
    Array.from({ length: random.below(random.oneIn(4) ? 30 : 6) }, () =>
      random.oneIn(12) ? ["SELECT", random.pick(["0", "1"])] : workload.write(),
    );
  const ending = stops ? random.pick(["abort", "abort", "abort", "memory", "work"]) : "return";
  if (random.oneIn(2)) return scriptOf(ending, writes());
  const before = [...writes(), ...(random.oneIn(3) ? [random.pick(NOT_FOR_SCRIPTS)] : [])];
  const refused = encodeWords(["SETRANGE", "huge", "400000000", "x"]);
  const last = stops && random.oneIn(3) ? refused : scriptOf(ending, writes());
  return transactionOf([...before.map(encodeWords), last, ...writes().map(encodeWords)]);
}

/** Copies the value of one key to another keyspace in small chunks, as a slot migration does. */
class RunningMove {
  readonly #target = new Keyspace({ hashSeed: 2 });
  readonly #source: Keyspace;
  #export: ValueExport | null = null;

  constructor(source: Keyspace) {
    this.#source = source;
  }

  /** Returns true once the copy is complete, or if the key does not exist. */
  step(finishes = false): boolean {
    const ref = findText(this.#source, KEYS[0], 0);
    if (ref === 0 || this.#export?.suits(ref) === false) this.#close();
    if (ref === 0) return true;
    const digest = (bytes: Buffer): string => hash("sha1", bytes);
    this.#export ??= this.#source.largeValues.beginExport(ref, {
      chunkBytes: 4000,
      digest,
      changeBytesLeft: 1e6,
    });
    this.#export.markChanged();
    const { steps, isCurrent } = this.#export.nextChunk(ref, finishes);
    this.#target.largeValues.import(textRange(KEYS[0]), Buffer.concat(steps), 0);
    return isCurrent;
  }

  finish(): void {
    for (let left = 10_000; left > 0 && !this.step(true);) left--;
    this.#close();
    const ref = findText(this.#source, KEYS[0], 0);
    if (ref === 0) return;
    this.#target.setExpireAt(findText(this.#target, KEYS[0], 0), this.#source.expireAtMs(ref));
    const [moved, original] = [this.#target, this.#source].map((keyspace) =>
      valueDigest(keyspace, findText(keyspace, KEYS[0], 0), 0, sha1),
    );
    expect(moved, "the moved value").toBe(original);
  }

  #close(): void {
    this.#export?.close();
    this.#export = null;
  }
}

function run(family: string, random: Prng): void {
  const [replaying, restarted, control] = [new ColdMachine(), new ColdMachine(), new ColdMachine()];
  const workload = new RandomWorkload([replaying, restarted, control], random, family);
  for (const node of workload.nodes) node.machine.settings.change(["request-work-limit", "20"]);
  workload.apply([encodeWords(["SCRIPT", "LOAD", SCRIPT])]);
  const { keyspace, changes } = replaying.machine;
  const listener = {
    keyChanged: vi.fn<() => void>(),
    keyEvent: vi.fn<() => void>(),
    allChanged: vi.fn<() => void>(),
  };
  changes.changeListener = { ...listener, listens: true, stateReplaced: () => undefined };
  const groups = keyspace.groupKeys(() => 0);
  groups.build(Infinity);
  for (let count = 0; count < STOPS / STOPS_PER_SNAPSHOT; count++) {
    const snapshotHash = replaying.machine.stateHash();
    const snapshot = replaying.beginSnapshot();
    const move = new RunningMove(keyspace);
    restarted.restart();
    for (let stop = 0; stop < STOPS_PER_SNAPSHOT; stop++) {
      for (let left = random.below(4); left > 0; left--) workload.step();
      replaying.rehearses = random.oneIn(2);
      workload.apply([randomRequest(workload, random, false)]);
      if (random.oneIn(2)) snapshot.step();
      move.step();
      const stopped = randomRequest(workload, random, true);
      const before = [keyspace.stateHash(), keyspace.sizes.totalBytes];
      for (const notify of Object.values(listener)) notify.mockClear();
      expect(replaying.apply([stopped])).toMatch(/^-[^\n]* were undone[^\n]*\n$/);
      restarted.apply([stopped], false);
      control.apply([transactionOf([])], false);
      expect([keyspace.stateHash(), keyspace.sizes.totalBytes], "the keys").toEqual(before);
      for (const notify of Object.values(listener)) expect(notify).not.toHaveBeenCalled();
      keyspace.checkInvariants();
      const expected = control.machine.stateHash();
      expect([replaying.machine.stateHash(), restarted.machine.stateHash()], "the state").toEqual([
        expected,
        expected,
      ]);
    }
    move.finish();
    expect(snapshot.load().stateHash(), "the snapshot").toBe(snapshotHash);
    let grouped = 0;
    groups.scan(0, { cursor: 0, count: Infinity, nowMs: 0 }, () => grouped++);
    expect(grouped, "the keys of the slot").toBe(keyspace.size);
  }
}

afterEach(() => vi.restoreAllMocks());

it("a script or transaction that is stopped partway leaves the state unchanged", () => {
  for (let round = 0; round < RUNS_PER_FAMILY * FAMILIES.length; round++) {
    const family = FAMILIES[round % FAMILIES.length];
    try {
      run(family, roundRandom(round));
    } catch (cause) {
      throw new Error(`${family} failed in ${roundName(round)}`, { cause });
    }
  }
});

const DEFECTS: readonly (readonly [string, family: string, RegExp, () => void])[] = [
  [
    "new keys are not recorded",
    "list",
    /the keys|pages/,
    () => vi.spyOn(EntryJournal.prototype, "noteNew").mockReturnValue(),
  ],
  [
    "a long value is overwritten in place",
    "topk",
    /the keys|the state/,
    () => vi.spyOn(EntryJournal.prototype, "retains").mockReturnValue(false),
  ],
  [
    "a change inside a long string is not recorded",
    "bitmap",
    /the keys|the state/,
    () => vi.spyOn(EntryJournal.prototype, "preservePart").mockReturnValue(true),
  ],
  [
    "a sketch writes outside the byte range that it has declared",
    "cms",
    /the keys|the snapshot/,
    () => vi.spyOn(SketchValue.prototype, "openAt").mockReturnValue(),
  ],
  [
    "the change stamps of WATCH are not rolled back",
    "string",
    /the state/,
    () => vi.spyOn(ChangeStamps.prototype, "hold").mockReturnValue(),
  ],
  [
    "index definitions are not restored",
    "search",
    /the state/,
    () => vi.spyOn(SearchIndexes.prototype, "capture").mockReturnValue(() => undefined),
  ],
  [
    "a slot migration keeps the rolled-back changes of a list",
    "list",
    /the moved value|a value|a step|rank/,
    () => vi.spyOn(TreeWatchers.prototype, "dropNotified").mockReturnValue(),
  ],
];

it.each(DEFECTS)(
  "the rollback property test detects a deliberate bug: %s",
  (_name, family, message, plant) => {
    plant();
    expect(() => {
      for (let seed = 0; seed < 20; seed++) run(family, new Prng(seed));
    }).toThrow(message);
  },
);
