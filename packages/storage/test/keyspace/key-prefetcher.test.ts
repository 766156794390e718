import { describe, expect, it } from "vitest";
import {
  PREFETCHED_KEYS_MAX,
  PREFETCHED_KEYSPACE_MIN,
} from "../../src/keyspace/entries/key-prefetcher.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";

const NOW_MS = 1_000_000;

const keysOf = (count: number, stem = "key"): Buffer[] =>
  Array.from({ length: count }, (_, number) => Buffer.from(`${stem}:${number}`));

function keyspaceWith(keys: readonly Buffer[]): Keyspace {
  const keyspace = new Keyspace({ hashSeed: 7 });
  for (const key of keys) {
    keyspace.setStringFast(key, 0, key.length, 0, 1, 0, NOW_MS);
  }
  return keyspace;
}

function fetched({ prefetcher }: Keyspace, keys: readonly Buffer[]): number {
  for (const key of keys) prefetcher.add(key, 0, key.length);
  return prefetcher.fetch();
}

describe("prefetching keys", () => {
  it("finds every key that exists, and no key that is absent", () => {
    const keys = keysOf(20_000);
    const keyspace = keyspaceWith(keys);
    for (let at = 0; at < keys.length; at += 20) {
      expect(fetched(keyspace, keys.slice(at, at + 20))).toBe(20);
    }
    expect(fetched(keyspace, keysOf(20, "absent"))).toBe(0);
  });

  it("does not count as an access, and changes nothing", () => {
    const keys = keysOf(10);
    const keyspace = keyspaceWith(keys);
    const before = keyspace.stateHash();
    fetched(keyspace, keys);
    const ref = keyspace.find(keys[0], 0, keys[0].length, NOW_MS);
    expect(keyspace.idleSeconds(ref, NOW_MS + 60_000)).toBe(60);
    expect(keyspace.stateHash()).toBe(before);
  });

  it("skips keys longer than 128 bytes, and keys queued after the first PREFETCHED_KEYS_MAX", () => {
    const keys = keysOf(PREFETCHED_KEYS_MAX + 1);
    const long = [Buffer.alloc(128, "k"), Buffer.alloc(129, "k")];
    const keyspace = keyspaceWith([...keys, ...long]);
    expect(fetched(keyspace, keys)).toBe(PREFETCHED_KEYS_MAX);
    expect(fetched(keyspace, long)).toBe(1);
  });

  it("uses the keyspace as it is when the keys are fetched, not when they were queued", () => {
    const [key] = keysOf(1);
    const keyspace = keyspaceWith([key]);
    keyspace.prefetcher.add(key, 0, key.length);
    keyspace.clear();
    expect(keyspace.prefetcher.fetch()).toBe(0);
  });

  it("is reported as not worthwhile for a small keyspace", () => {
    expect(keyspaceWith(keysOf(PREFETCHED_KEYSPACE_MIN - 1)).prefetcher.isOfUse).toBe(false);
    expect(keyspaceWith(keysOf(PREFETCHED_KEYSPACE_MIN)).prefetcher.isOfUse).toBe(true);
  });
});
