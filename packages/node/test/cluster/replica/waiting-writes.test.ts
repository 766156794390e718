import { beforeEach, expect, it } from "vitest";
import { WaitingWrites } from "../../../src/cluster/replica/writes/waiting-writes.ts";

let roomBytes: number;
let taken: string[];
let waiting: WaitingWrites;

beforeEach(() => {
  roomBytes = 0;
  taken = [];
  waiting = new WaitingWrites({
    holds: (sizeBytes) => sizeBytes > roomBytes,
    take: (from, batch) => {
      taken.push(`${from} ${batch.toString()}`);
      roomBytes -= batch.length;
    },
  });
});

function receive(from: string, text: string): void {
  waiting.receive(from, Buffer.from(text));
}

it("lets batches go in the order in which they came, the small behind the large", () => {
  receive("b", "large");
  receive("c", "s");
  expect(waiting.mayTakeOwn(1)).toBe(false);
  receive("b", "t");
  // Sent again, as nothing was heard of it.
  receive("b", "large");
  roomBytes = 4;
  waiting.work();
  expect(taken).toEqual([]);
  roomBytes = 6;
  expect(waiting.mayTakeOwn(1)).toBe(false);
  waiting.work();
  expect(taken).toEqual(["b large", "c s"]);
  roomBytes = 10;
  // Its own has its turn now, and the others wait for that.
  expect(waiting.mayTakeOwn(1)).toBe(true);
  waiting.work();
  expect(taken.slice(2)).toEqual(["b t"]);
  receive("c", "u");
  expect(taken).toHaveLength(4);
});

it("does not wait for a batch of its own that nobody asks about any more", () => {
  expect(waiting.mayTakeOwn(1)).toBe(false);
  receive("b", "x");
  expect(waiting.work()).toBe(false);
  roomBytes = 10;
  waiting.work();
  expect(taken).toEqual(["b x"]);
});
