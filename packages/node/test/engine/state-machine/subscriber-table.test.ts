import { expect, it } from "vitest";
import {
  COUNTED_NAME_BYTES_MAX,
  SUBSCRIBER_TABLE_BYTES_MAX,
  SubscriberTable,
} from "../../../src/engine/state-machine/subscriber-table.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";
import { CountFeed } from "../../../src/server/pubsub/replicated-counts.ts";
import { COUNT_UPDATE_BYTES, COUNT_WAIT_TICKS } from "../../../src/server/pubsub/limits.ts";
import { Subscriptions } from "../../../src/server/pubsub/subscriptions.ts";
import type { ClientView } from "../../../src/security/client/client-view.ts";

const NEWS = { isShard: false, channel: Buffer.from("news") };

function filled(): SubscriberTable {
  const table = new SubscriberTable();
  table.apply([
    "b",
    "",
    "1",
    "channel",
    "news",
    "2",
    "channel",
    "alpha",
    "1",
    "shard",
    "news",
    "7",
  ]);
  table.apply(["a", "", "1", "pattern", "n*", "1"]);
  table.apply(["1/c", "", "1", "channel", "news", "10"]);
  return table;
}

it("a published message counts the subscribers of all shards, and PUBSUB counts only those of this shard", () => {
  const table = filled();
  expect([table.receivers(NEWS), table.receivers(NEWS, "b")]).toEqual([13, 11]);
  expect(table.receivers({ ...NEWS, isShard: true })).toBe(7);
  expect(table.count("channel", "news")).toBe(2);
  expect(table.names("channel", null)).toEqual(["alpha", "news"]);
});

it("an update of subscriber counts must name the version that it builds on, and an empty version removes the sender's counts", () => {
  const table = filled();
  expect(table.apply(["b", "0", "2", "channel", "news", "0"])).toMatch(/^ERR/);
  expect(table.apply(["b", "1", "2", "channel", "news", "0"])).toBe(0);
  expect(table.receivers(NEWS)).toBe(11);
  for (const source of table.sources()) table.apply([source, "", ""]);
  expect(table.record()).toBeNull();
});

it("a restored subscriber table has the same digest, counts and cost estimates", () => {
  const [table, restored] = [filled(), new SubscriberTable()];
  restored.restore(table.record());
  const facts = (of: SubscriberTable): unknown[] => [
    of.digest(sha1),
    of.receivers(NEWS),
    of.matchingNs(4),
    of.listingNs(4),
  ];
  expect(facts(restored)).toEqual(facts(table));
  expect(() => restored.restore([["a", "", "1", "channel", "x", "-1"]])).toThrow(RangeError);
});

function feedOf(names: readonly string[]) {
  const [table, subscriptions] = [new SubscriberTable(), new Subscriptions()];
  const [due, results]: [(() => void)[], (number | string)[]] = [[], []];
  const feed = new CountFeed({
    subscriptions,
    kinds: ["channel"],
    run: "1",
    soon: (run) => run(),
    write: (words, done) =>
      due.push(() => {
        results.push(table.apply(["a", ...words]));
        done(typeof results.at(-1) === "number");
      }),
  });
  for (const name of names) {
    subscriptions.add({ name: "" } as ClientView, "channel", name);
    feed.changed("channel", name);
  }
  const commit = (): void => {
    for (const write of due) write();
    due.length = 0;
  };
  return { table, feed, commit, results };
}

it("a large update of subscriber counts is split, and channels are left out if their name is too long or the table is full", () => {
  const count = SUBSCRIBER_TABLE_BYTES_MAX / COUNTED_NAME_BYTES_MAX;
  const names = Array.from({ length: count }, (_, at) =>
    `${at}`.padEnd(COUNTED_NAME_BYTES_MAX, "x"),
  );
  const { table, commit, results } = feedOf([`${names[0]}x`, ...names]);
  commit();
  expect(results.length).toBeGreaterThanOrEqual(SUBSCRIBER_TABLE_BYTES_MAX / COUNT_UPDATE_BYTES);
  expect(results.filter((leftOut) => leftOut !== 0)).toEqual([1]);
  expect(table.names("channel", null)).toHaveLength(count - 1);
});

it("a node sends its subscriber counts again after the leader has removed them", () => {
  const { table, feed, commit } = feedOf(["news"]);
  commit();
  table.drop("a");
  feed.tick(table.versionOf("a"));
  commit();
  expect(table.receivers(NEWS)).toBe(1);
});

it(`if an update of subscriber counts is not committed, the wait for it times out after ${COUNT_WAIT_TICKS} ticks`, () => {
  const { feed } = feedOf(["news"]);
  let [ticks, releasedAt] = [0, 0];
  feed.whenCurrent(() => (releasedAt = ticks));
  for (ticks = 1; ticks <= 2 * COUNT_WAIT_TICKS; ticks++) feed.tick("");
  expect(releasedAt).toBe(COUNT_WAIT_TICKS);
});
