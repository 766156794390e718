import { expect, it } from "vitest";
import { DueBatches } from "../../../src/server/pubsub/inbox.ts";
import {
  BATCH_BYTES_MAX,
  DUE_BYTES_MAX,
  DELIVERIES_PER_TICK_MAX,
} from "../../../src/server/pubsub/limits.ts";
import { batchOf } from "./support/receive-batch.ts";

function bench(subscribers: number) {
  const planned: (() => void)[] = [];
  const state = { isBehind: false, given: "", answers: [] as (readonly number[])[] };
  const due = new DueBatches({
    hasSubscribers: () => true,
    isSendingBehind: () => state.isBehind,
    soon: (run) => void planned.push(run),
    deliverRun: (publications, receivers) => {
      state.given += Buffer.from(publications[receivers.length].channel).toString();
      receivers.push(subscribers);
      return subscribers;
    },
  });
  /** Adds a batch with one message per channel. */
  const add = (channels: readonly string[], bytes = 1): void => {
    const message = Buffer.alloc(bytes);
    const batch = channels.map((name) => ({ isShard: false, channel: Buffer.from(name), message }));
    due.add(batchOf(batch), (receivers) => state.answers.push(receivers));
  };
  const turn = (): void => {
    for (const run of planned.splice(0)) run();
  };
  return { state, due, add, turn };
}

it("a batch for very many subscribers is delivered over several ticks, is acknowledged when done, and is not overtaken by a later batch", () => {
  const many = DELIVERIES_PER_TICK_MAX / 2;
  const { state, add, turn } = bench(many);
  add(["a", "b", "c"]);
  add(["d"]);
  expect(state).toMatchObject({ given: "ab", answers: [] });
  turn();
  expect(state).toMatchObject({ given: "abcd", answers: [[many, many, many], [many]] });
});

it("large batches that are queued are delivered one per event loop tick", () => {
  const { state, due, add, turn } = bench(1);
  state.isBehind = true;
  for (const name of "abc") add([name], BATCH_BYTES_MAX);
  expect(state.given).toBe("");
  state.isBehind = false;
  due.goOn();
  expect(state.given).toBe("a");
  turn();
  expect(state.given).toBe("ab");
});

it("once the queued batches reach DUE_BYTES_MAX bytes, the oldest is delivered even though sending to subscribers is behind", () => {
  const { state, add } = bench(1);
  state.isBehind = true;
  add(["a"], DUE_BYTES_MAX / 2);
  expect(state.given).toBe("");
  add(["b"], DUE_BYTES_MAX / 2);
  expect(state.given).toBe("a");
});
