/** Where datagrams for a member go, when it has said a name. */
import { beforeEach, expect, it } from "vitest";
import { AddressCache } from "../../../src/cluster/failure-detector/address-cache.ts";
import { LOOKUP_INTERVAL_MS } from "../../../src/cluster/failure-detector/limits.ts";

let addresses: Record<string, string>;
let lookups: number;
let book: AddressCache;
beforeEach(() => {
  addresses = { "node1.example": "10.0.0.1" };
  lookups = 0;
  book = new AddressCache((host) => {
    lookups++;
    const address = addresses[host];
    return address === undefined
      ? Promise.reject(new Error("ENOTFOUND"))
      : Promise.resolve(address);
  });
});

async function find(said: string, nowMs: number, isSilent = false): Promise<string | null> {
  book.find("a", said, isSilent, nowMs);
  await Promise.resolve();
  const place = book.find("a", said, isSilent, nowMs);
  return place === null ? null : `${place.host}:${place.port}`;
}

it("An address needs no looking up", async () => {
  expect(await find("10.0.0.9:7946", 0)).toBe("10.0.0.9:7946");
  expect(lookups).toBe(0);
});

it("A name is looked up once, and anew when nobody answers there", async () => {
  expect(await find("node1.example:7946", 0)).toBe("10.0.0.1:7946");
  addresses["node1.example"] = "10.0.0.2";
  expect(await find("node1.example:7946", 60_000)).toBe("10.0.0.1:7946");
  expect(lookups).toBe(1);
  expect(await find("node1.example:7946", 60_000, true)).toBe("10.0.0.2:7946");
});

it("A name that nobody knows is asked for at an interval", async () => {
  expect(await find("node9.example:7946", 0)).toBeNull();
  expect(await find("node9.example:7946", LOOKUP_INTERVAL_MS - 1)).toBeNull();
  expect(lookups).toBe(1);
  addresses["node9.example"] = "10.0.0.9";
  expect(await find("node9.example:7946", LOOKUP_INTERVAL_MS)).toBe("10.0.0.9:7946");
});

it("What is no address goes nowhere", async () => {
  expect(await find("node1.example", 0)).toBeNull();
  expect(await find("node1.example:0", 0)).toBeNull();
});
