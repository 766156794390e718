/** Tests the resolution of the UDP address that a member has announced for failure detection pings. */
import { beforeEach, expect, it } from "vitest";
import { AddressCache } from "../../../src/cluster/failure-detector/address-cache.ts";
import { LOOKUP_INTERVAL_MS } from "../../../src/cluster/failure-detector/limits.ts";

let addresses: Record<string, string>;
let lookups: number;
let cache: AddressCache;
beforeEach(() => {
  addresses = { "node1.example": "10.0.0.1" };
  lookups = 0;
  cache = new AddressCache((host) => {
    lookups++;
    const address = addresses[host];
    return address === undefined
      ? Promise.reject(new Error("ENOTFOUND"))
      : Promise.resolve(address);
  });
});

async function find(announced: string, nowMs: number, isSilent = false): Promise<string | null> {
  cache.find("a", announced, isSilent, nowMs);
  await Promise.resolve();
  const target = cache.find("a", announced, isSilent, nowMs);
  return target === null ? null : `${target.host}:${target.port}`;
}

it("An IP address needs no DNS lookup", async () => {
  expect(await find("10.0.0.9:7946", 0)).toBe("10.0.0.9:7946");
  expect(lookups).toBe(0);
});

it("A host name is resolved once, and again when the member stops responding", async () => {
  expect(await find("node1.example:7946", 0)).toBe("10.0.0.1:7946");
  addresses["node1.example"] = "10.0.0.2";
  expect(await find("node1.example:7946", 60_000)).toBe("10.0.0.1:7946");
  expect(lookups).toBe(1);
  expect(await find("node1.example:7946", 60_000, true)).toBe("10.0.0.2:7946");
});

it("A host name that does not resolve is looked up again only after LOOKUP_INTERVAL_MS", async () => {
  expect(await find("node9.example:7946", 0)).toBeNull();
  expect(await find("node9.example:7946", LOOKUP_INTERVAL_MS - 1)).toBeNull();
  expect(lookups).toBe(1);
  addresses["node9.example"] = "10.0.0.9";
  expect(await find("node9.example:7946", LOOKUP_INTERVAL_MS)).toBe("10.0.0.9:7946");
});

it("An address without a valid port resolves to null", async () => {
  expect(await find("node1.example", 0)).toBeNull();
  expect(await find("node1.example:0", 0)).toBeNull();
});
