import { EntryKind, type Entry } from "@ferrite/raft";
import { beforeEach, describe, expect, it } from "vitest";
import { ApplyQueue, type ApplyBudget } from "../../../src/cluster/replica/writes/apply-queue.ts";
import type {
  ApplyListener,
  ApplyTimeSlice,
} from "../../../src/engine/state-machine/apply-listener.ts";
import type { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";

const LISTENER = {} as ApplyListener;

let nowMs: number;
let applied: number[];
let queue: ApplyQueue;

/** In the fake state machine below, each log entry has ten commands and takes one millisecond to apply. */
const COMMANDS = 10;
let ran: number;
const machine = {
  isWithinEntry: false,
  awaited: null,
  apply({ index }: Entry, _listener: ApplyListener, throttle: ApplyTimeSlice | null) {
    do {
      ran++;
      nowMs += 1 / COMMANDS;
      this.isWithinEntry = ran % COMMANDS > 0;
    } while (!(throttle?.isOver() ?? false) && this.isWithinEntry);
    if (!this.isWithinEntry) applied.push(index);
  },
};
const MACHINE = machine as unknown as StateMachine;

function entries(count: number): Entry[] {
  return Array.from({ length: count }, (_, at) => ({
    index: at + 1,
    term: 1,
    kind: EntryKind.Normal,
    data: Buffer.alloc(0),
  }));
}

function budget(recordsMax: number, msMax: number): ApplyBudget {
  return { recordsMax, msMax, monotonicMs: () => nowMs };
}

beforeEach(() => {
  nowMs = 0;
  applied = [];
  ran = 0;
  machine.isWithinEntry = false;
  queue = new ApplyQueue();
  queue.push(entries(6));
});

describe("the apply queue", () => {
  it("applies commands until the time budget of a call is used up, and continues in the next call (limit: APPLY_MS_MAX)", () => {
    queue.apply(MACHINE, LISTENER, budget(1000, 2.05));
    expect(applied).toEqual([1, 2]);
    // The queue checks the clock only every few commands, so it may overrun the budget slightly.
    expect(ran).toBeGreaterThan(20);
    expect(ran).toBeLessThan(25);
    queue.apply(MACHINE, LISTENER, budget(1000, 3));
    expect(applied).toEqual([1, 2, 3, 4, 5]);
    expect(queue.isEmpty).toBe(false);
    queue.apply(MACHINE, LISTENER, budget(1000, 3));
    expect(queue.isEmpty).toBe(true);
  });

  it("applies a bounded number of commands per call (limit: applyRecordsPerRound)", () => {
    queue.apply(MACHINE, LISTENER, budget(25, Infinity));
    expect([applied, ran]).toEqual([[1, 2], 25]);
  });

  it("applies at least one command, however small the budget", () => {
    queue.apply(MACHINE, LISTENER, budget(1, 0));
    expect([applied, ran]).toEqual([[], 1]);
  });

  it("finishes a partly applied entry on request", () => {
    queue.apply(MACHINE, LISTENER, budget(12, Infinity));
    queue.finish(MACHINE, LISTENER);
    expect([applied, ran]).toEqual([[1, 2], 20]);
    queue.finish(MACHINE, LISTENER);
    expect(ran).toBe(20);
  });
});
