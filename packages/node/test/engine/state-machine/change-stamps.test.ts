import { expect, test } from "vitest";
import { ChangeStamps } from "../../../src/engine/state-machine/change-stamps.ts";

const key = (text: string): [Buffer, number, number] => {
  const bytes = Buffer.from(`..${text}`);
  return [bytes, 2, bytes.length];
};

test("the table of changed keys for WATCH recognises a changed key, at whatever offset of a buffer the key is given", () => {
  const stamps = new ChangeStamps();
  stamps.note(...key("before"));
  const since = stamps.count;
  expect(stamps.hasChangedSince(since, ...key("before"))).toBe(false);
  stamps.note(...key("stock"));
  expect(stamps.hasChangedSince(since, ...key("stock"))).toBe(true);
  expect(stamps.hasChangedSince(since, Buffer.from("stock"), 0, 5)).toBe(true);
  expect(stamps.hasChangedSince(stamps.count, ...key("stock"))).toBe(false);
});

test("the table of changed keys rarely reports an unchanged key as changed", () => {
  const stamps = new ChangeStamps();
  for (let at = 0; at < 1000; at++) stamps.note(...key(`written:${at}`));
  let mistaken = 0;
  for (let at = 0; at < 10_000; at++) {
    if (stamps.hasChangedSince(0, ...key(`watched:${at}`))) mistaken++;
  }
  // A false positive needs a match in both halves of the table. Each half is 3% full, so this happens for about 9 of 10,000 keys.
  expect(mistaken).toBeLessThan(30);
});

test("the table of changed keys gives the same results after it is serialized and restored, and its serialized size is bounded by the number of changes", () => {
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

test("the table of changed keys forgets a change whose age no longer fits into the 32 bits of its serialized form", () => {
  const stamps = new ChangeStamps();
  stamps.restore({ count: 0xffffffff, ages: Buffer.from([1, 0, 0xfe, 0xff, 0xff, 0xff]) });
  expect(stamps.record().ages).toHaveLength(6);
  stamps.note(...key("a"));
  stamps.note(...key("b"));
  // The oldest change has been dropped. To be safe, a query that reaches back to it reports every key as changed.
  expect(stamps.record().ages).toHaveLength(4 * 6);
  expect(stamps.hasChangedSince(0, ...key("never written"))).toBe(true);
  expect(stamps.hasChangedSince(3, ...key("never written"))).toBe(false);
});

test("the table of changed keys refuses to restore a malformed record", () => {
  const stamps = new ChangeStamps();
  for (const [count, ages] of [
    [1.5, Buffer.alloc(0)],
    [1, Buffer.alloc(5)],
    [1, "text"],
  ]) {
    expect(() => stamps.restore({ count, ages } as never)).toThrow("no changes of keys");
  }
});

test("after a restore from a backup, the change counter jumps ahead of every value that the lost cluster could have reached at up to 2,000 changes per millisecond", () => {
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
