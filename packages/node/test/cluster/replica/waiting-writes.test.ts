import { beforeEach, expect, it } from "vitest";
import { WaitingWrites } from "../../../src/cluster/replica/writes/waiting-writes.ts";

let freeBytes: number;
let taken: string[];
let waiting: WaitingWrites;

beforeEach(() => {
  freeBytes = 0;
  taken = [];
  waiting = new WaitingWrites({
    holds: (sizeBytes) => sizeBytes > freeBytes,
    take: (from, batch) => {
      taken.push(`${from} ${batch.toString()}`);
      freeBytes -= batch.length;
    },
  });
});

function receive(from: string, text: string): void {
  waiting.receive(from, Buffer.from(text));
}

it("write batches that wait for free memory are admitted in arrival order, so that small batches do not overtake a large one", () => {
  receive("b", "large");
  receive("c", "s");
  expect(waiting.mayTakeOwn(1)).toBe(false);
  receive("b", "t");
  // The sender resends the batch, because it has had no response. The duplicate must not be admitted as well.
  receive("b", "large");
  freeBytes = 4;
  waiting.work();
  expect(taken).toEqual([]);
  freeBytes = 6;
  expect(waiting.mayTakeOwn(1)).toBe(false);
  waiting.work();
  expect(taken).toEqual(["b large", "c s"]);
  freeBytes = 10;
  // The leader's own batch is next in the queue, and the other batches wait for it.
  expect(waiting.mayTakeOwn(1)).toBe(true);
  waiting.work();
  expect(taken.slice(2)).toEqual(["b t"]);
  receive("c", "u");
  expect(taken).toHaveLength(4);
});

it("a write batch that waits for free memory is not held up by an earlier batch of the leader that is no longer retried", () => {
  expect(waiting.mayTakeOwn(1)).toBe(false);
  receive("b", "x");
  expect(waiting.work()).toBe(false);
  freeBytes = 10;
  waiting.work();
  expect(taken).toEqual(["b x"]);
});
