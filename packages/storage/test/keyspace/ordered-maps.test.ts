import { expect, it } from "vitest";
import { OrderedMaps, type OrderedMap } from "../../src/index.ts";

const PAIRS = { element: "pair", leafBytesMax: 1000 } as const;
const EMPTY_BYTES = new OrderedMaps().dataBytes;
const keyAt = (at: number): string => String(at).padStart(8, "0");

function fill(map: OrderedMap, from: number, to: number): void {
  for (let at = from; at < to; at++) map.set(keyAt(at), Buffer.from(`value ${at}`));
}

it("Small ordered maps that share a host map's memory account for their share, and free it when they are closed", () => {
  const host = new OrderedMaps();
  const [kept, closed] = [new OrderedMaps(host), new OrderedMaps(host)];
  const map = kept.newMap(PAIRS);
  fill(map, 0, 1000);
  fill(closed.newMap(PAIRS), 0, 5000);
  expect(kept.dataBytes + closed.dataBytes).toBe(host.dataBytes - EMPTY_BYTES);
  closed.close();
  expect(closed.dataBytes).toBe(0);
  // The host map keeps its metadata page, so a few bytes remain.
  expect(host.dataBytes - EMPTY_BYTES - kept.dataBytes).toBeLessThan(100);
  expect(map.rank(keyAt(999))).toBe(999);
});

it("Ordered maps that outgrow the memory shared with a host map move to their own memory and keep all their entries", () => {
  const host = new OrderedMaps();
  const maps = new OrderedMaps(host);
  const [pairs, keys] = [maps.newMap(PAIRS), maps.newMap({ ...PAIRS, element: "key" })];
  keys.set("only");
  fill(pairs, 0, 40_000);
  expect(host.dataBytes - EMPTY_BYTES).toBeLessThan(100);
  expect(maps.dataBytes).toBeGreaterThan(512 * 1024);
  const values: string[] = [];
  for (let entry = pairs.at(0); entry !== null; entry = pairs.next()) {
    values.push(entry.buffer.toString("latin1", entry.valueStart, entry.valueEnd));
  }
  expect(values).toEqual(Array.from({ length: 40_000 }, (_, at) => `value ${at}`));
  expect([keys.size, keys.get("only") !== null]).toEqual([1, true]);
});
