import { expect, test } from "vitest";
import { ChangeStamps } from "../../../src/engine/state-machine/change-stamps.ts";

const key = (text: string): [Buffer, number, number] => {
  const bytes = Buffer.from(`..${text}`);
  return [bytes, 2, bytes.length];
};

test("a changed key is found, wherever its bytes are in the buffer", () => {
  const stamps = new ChangeStamps();
  stamps.note(...key("before"));
  const since = stamps.count;
  expect(stamps.hasChangedSince(since, ...key("before"))).toBe(false);
  stamps.note(...key("stock"));
  expect(stamps.hasChangedSince(since, ...key("stock"))).toBe(true);
  expect(stamps.hasChangedSince(since, Buffer.from("stock"), 0, 5)).toBe(true);
  expect(stamps.hasChangedSince(stamps.count, ...key("stock"))).toBe(false);
});

test("false positives are rare", () => {
  const stamps = new ChangeStamps();
  for (let at = 0; at < 1000; at++) stamps.note(...key(`written:${at}`));
  let mistaken = 0;
  for (let at = 0; at < 10_000; at++) {
    if (stamps.hasChangedSince(0, ...key(`watched:${at}`))) mistaken++;
  }
  // Each half of the table is 3% full, so both match for about 9 of 10,000 keys.
  expect(mistaken).toBeLessThan(30);
});

test("a restored copy gives the same results, and the record's size depends on the number of changes", () => {
  const stamps = new ChangeStamps();
  for (let at = 0; at < 100; at++) stamps.note(...key(`k${at}`));
  const since = stamps.count;
  stamps.note(...key("k7"));
  const copy = new ChangeStamps();
  copy.note(...key("of another life"));
  copy.restore(stamps.record());
  expect(stamps.record().ages.length).toBeLessThanOrEqual(101 * 2 * 6);
  expect(copy.digest()).toBe(stamps.digest());
  for (const one of [stamps, copy]) {
    expect(one.hasChangedSince(since, ...key("k7"))).toBe(true);
    expect(one.hasChangedSince(since, ...key("k8"))).toBe(false);
    one.note(...key("k8"));
    expect(one.hasChangedSince(since, ...key("k8"))).toBe(true);
  }
  expect(copy.digest()).toBe(stamps.digest());
  copy.note(...key("k9"));
  expect(copy.digest()).not.toBe(stamps.digest());
});

test("changes too old for a record are forgotten on all nodes alike", () => {
  const stamps = new ChangeStamps();
  stamps.restore({ count: 0xffffffff, ages: Buffer.from([1, 0, 0xfe, 0xff, 0xff, 0xff]) });
  expect(stamps.record().ages).toHaveLength(6);
  stamps.note(...key("a"));
  stamps.note(...key("b"));
  // The oldest stamp is dropped, so a query from before it reports every key as changed.
  expect(stamps.record().ages).toHaveLength(4 * 6);
  expect(stamps.hasChangedSince(0, ...key("never written"))).toBe(true);
  expect(stamps.hasChangedSince(3, ...key("never written"))).toBe(false);
});

test("a malformed record is refused", () => {
  const stamps = new ChangeStamps();
  for (const [count, ages] of [
    [1.5, Buffer.alloc(0)],
    [1, Buffer.alloc(5)],
    [1, "text"],
  ]) {
    expect(() => stamps.restore({ count, ages } as never)).toThrow("no changes of keys");
  }
});

test("after a restore, counts on from beyond a lost history of up to 2,000 changes per millisecond", () => {
  const [lost, restored] = [new ChangeStamps(), new ChangeStamps()];
  const timeMs = Date.UTC(2111, 0);
  lost.skipLostHistory(timeMs);
  for (let count = 0; count < 2000; count++) lost.note(Buffer.from("k"), 0, 1);
  restored.skipLostHistory(timeMs + 1);
  expect(restored.count).toBe(lost.count);
  expect(Number.isSafeInteger(restored.count)).toBe(true);
  restored.skipLostHistory(0);
  expect(restored.count).toBe(lost.count);
});
