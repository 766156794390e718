import { expect, it } from "vitest";
import {
  COUNTED_NAME_BYTES_MAX,
  HASHED_CHANNELS_MAX,
  SUBSCRIBER_TABLE_BYTES_MAX,
  SubscriberTable,
} from "../../../src/engine/state-machine/subscriber-table.ts";
import { FEATURE_LEVEL_MAX, LEVEL_0_4 } from "../../../src/engine/feature-level.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";
import { CountFeed } from "../../../src/server/pubsub/replicated-counts.ts";
import { COUNT_UPDATE_BYTES, COUNT_WAIT_TICKS } from "../../../src/server/pubsub/limits.ts";
import { Subscriptions } from "../../../src/server/pubsub/subscriptions.ts";
import type { ClientView } from "../../../src/security/client/client-view.ts";

const NEWS = { isShard: false, channel: Buffer.from("news") };

function filled(): SubscriberTable {
  const table = new SubscriberTable(sha1);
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
  const [table, restored] = [filled(), new SubscriberTable(sha1)];
  restored.restore(table.record());
  const facts = (of: SubscriberTable): unknown[] => [
    of.digest(),
    of.receivers(NEWS),
    of.matchingNs(4),
    of.listingNs(4),
  ];
  expect(facts(restored)).toEqual(facts(table));
  expect(() => restored.restore([["a", "", "1", "channel", "x", "-1"]])).toThrow(RangeError);
});

function feedOf(names: readonly string[]) {
  const [table, subscriptions] = [new SubscriberTable(sha1), new Subscriptions()];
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

/** One more than fit into the table. */
const LONG_NAMES = Array.from(
  { length: SUBSCRIBER_TABLE_BYTES_MAX / COUNTED_NAME_BYTES_MAX },
  (_, at) => `${at}`.padEnd(COUNTED_NAME_BYTES_MAX, "x"),
);

it("a large update of subscriber counts is split, and only a channel whose name is too long is left out", () => {
  const names = [`${LONG_NAMES[0]}x`, ...LONG_NAMES];
  const { table, commit, results } = feedOf(names);
  commit();
  expect(results.length).toBeGreaterThanOrEqual(SUBSCRIBER_TABLE_BYTES_MAX / COUNT_UPDATE_BYTES);
  expect(new Set(results)).toEqual(new Set([0]));
  expect(names.map((name) => table.count("channel", name))).toEqual([
    0,
    ...LONG_NAMES.map(() => 1),
  ]);
});

const FILLING = ["a", "", "1", ...LONG_NAMES.flatMap((name) => ["channel", name, "1"])];
const LAST = LONG_NAMES.at(-1)!;

it("a full subscriber table counts further channels and patterns, also after a restore", () => {
  const [table, restored] = [new SubscriberTable(sha1), new SubscriberTable(sha1)];
  const pattern = `${"x".repeat(4000)}*`;
  const patterns = Array.from({ length: 20 }, (_, at) => ["pattern", `${at}${pattern}`, "1"]);
  table.apply(FILLING);
  expect(
    table.apply(["b", "", "1", ...patterns.flat(), "channel", "news", "2", "shard", "news", "5"]),
  ).toBe(0);
  restored.restore(table.record());
  for (const each of [table, restored]) {
    expect([each.receivers(NEWS), each.receivers({ ...NEWS, isShard: true })]).toEqual([2, 5]);
    expect(each.receivers({ isShard: false, channel: Buffer.from(LONG_NAMES[3]) })).toBe(2);
    expect(each.names("channel", null)).toBeNull();
    expect(each.names("pattern", null)).toHaveLength(patterns.length);
    // A hashed channel stays hashed when its name would fit again.
    each.drop("a");
    each.apply(["b", "1", "2", "channel", "news", "3", "shard", "news", "0"]);
    expect(each.receivers(NEWS)).toBe(3);
  }
  expect(restored.digest()).toBe(table.digest());
  table.apply(["b", "2", "3", "channel", "news", "0"]);
  expect([table.receivers(NEWS), table.names("channel", null)]).toEqual([0, []]);
});

it.each([
  ["beyond HASHED_CHANNELS_MAX", 0, FEATURE_LEVEL_MAX],
  ["in a log of release 0.4.0", HASHED_CHANNELS_MAX, LEVEL_0_4],
])("a channel that does not fit is left out %s", (_when, hashedMax, level) => {
  const table = new SubscriberTable(sha1, hashedMax);
  expect(table.apply(FILLING, level)).toBe(1);
  expect(table.count("channel", LAST)).toBe(0);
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
