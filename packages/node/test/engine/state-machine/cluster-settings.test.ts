import { describe, expect, it } from "vitest";
import { defaultCollectionLimits, Keyspace } from "@ferrite/storage";
import { defaultAgreedSettings } from "../../../src/engine/commands/agreed-settings.ts";
import { ClusterSettings } from "../../../src/engine/state-machine/cluster-settings.ts";

function fresh(): { readonly settings: ClusterSettings; readonly limits: object } {
  const keyspace = new Keyspace({ hashSeed: 1 });
  return { settings: new ClusterSettings(keyspace), limits: keyspace.limits };
}

const OLD_DEFAULTS = {
  ...defaultAgreedSettings(),
  defaultReadConsistency: "session",
  isolatedShards: "unset",
};

describe("cluster-wide settings", () => {
  it("update the keyspace's limits, and are restored from a snapshot on another replica", () => {
    const { settings, limits } = fresh();
    expect(
      settings.change([
        "hash-max-listpack-entries",
        "7",
        "maxmemory-policy",
        "allkeys-lfu",
        "list-max-listpack-size",
        "-5",
      ]),
    ).toBeNull();
    const changed = { ...defaultCollectionLimits(), hashPackedEntriesMax: 7, listPackedSize: -5 };
    expect(limits).toEqual(changed);
    const other = fresh();
    other.settings.restore(settings.record());
    expect(other.limits).toEqual(changed);
    expect(other.settings.current.maxMemoryPolicy).toBe("allkeys-lfu");
    expect(other.settings.record()).toEqual(settings.record());
  });

  it("are reset to their defaults by a snapshot from an older version that has no cluster-wide settings", () => {
    const { settings, limits } = fresh();
    settings.change(["hash-max-listpack-entries", "7"]);
    settings.restore(null);
    expect([settings.current, limits]).toEqual([OLD_DEFAULTS, defaultCollectionLimits()]);
    expect(settings.record()).toBeNull();
  });

  it.each([
    ["an unknown name", ["no-such-setting", "1"]],
    ["a value that is not a number", ["set-max-intset-entries", "1kb"]],
    ["an unknown policy", ["maxmemory-policy", "whatever"]],
    ["no value", ["set-max-intset-entries"]],
  ])("are all unchanged if one of the changes has %s", (_what, wrong) => {
    const { settings, limits } = fresh();
    expect(settings.change(["hash-max-listpack-entries", "7", ...wrong])).toMatch(/^ERR /);
    expect([settings.revision, limits]).toEqual([0, defaultCollectionLimits()]);
    expect(() => settings.restore({ revision: 3, values: { [wrong[0]]: "?" } })).toThrow(/agree/);
  });

  it("come from the first node's configuration in a new cluster, and are the defaults in a cluster that already has keys", () => {
    const { settings } = fresh();
    settings.begin(["set-max-intset-entries", "9"], false);
    settings.begin(["set-max-intset-entries", "10"], false);
    expect(settings.current.setIntegersMax).toBe(9);
    const existing = fresh().settings;
    existing.begin(["maxmemory-policy", "allkeys-lru"], true);
    expect([existing.current, existing.revision]).toEqual([OLD_DEFAULTS, 1]);
  });

  it("default to lease reads in a new cluster, even if keys are written and a snapshot is restored before the settings are initialized", () => {
    const [before, after] = [fresh().settings, fresh().settings];
    before.adoptNewDefaults();
    after.restore(before.record());
    expect(after.revision).toBe(0);
    after.begin([], true);
    expect(after.current).toEqual({ ...defaultAgreedSettings(), isolatedShards: "unset" });
  });

  it('set acl-isolated-shards to "serve" when its new default is adopted, unless the operator has set a value', () => {
    const [untouched, chosen] = [0, 1].map(() => fresh().settings);
    chosen.change(["acl-isolated-shards", "refuse"]);
    for (const settings of [untouched, chosen]) settings.adoptIsolationDefault();
    expect([untouched, chosen].map(({ current }) => current.isolatedShards)).toEqual([
      "serve",
      "refuse",
    ]);
  });

  it("keep session reads as the default in a cluster whose settings were initialized before the default changed", () => {
    const { settings } = fresh();
    settings.begin([], false);
    settings.adoptNewDefaults();
    expect(settings.current).toEqual(OLD_DEFAULTS);
    expect(settings.record()!.values).not.toHaveProperty("default-read-consistency");
  });

  it("change the default from session to lease reads at feature level 12, and remember whether an operator had chosen session", () => {
    const [inherited, chosen] = [fresh().settings, fresh().settings];
    inherited.begin([], false);
    chosen.begin(["default-read-consistency", "session"], false);
    for (const settings of [inherited, chosen]) settings.replaceSessionDefault();
    expect(inherited.current.defaultReadConsistency).toBe("lease");
    expect(chosen.record()).toEqual(inherited.record());
    expect([inherited.replacedSession, chosen.replacedSession]).toEqual(["unknown", "chosen"]);
    chosen.change(["default-read-consistency", "linearizable"]);
    chosen.replaceSessionDefault();
    expect(chosen.current.defaultReadConsistency).toBe("linearizable");
    expect(chosen.replacedSession).toBeNull();
  });

  it("are stored with the same names as in release 0.3.0, because members of that release compare the state hash", () => {
    const { settings } = fresh();
    settings.begin([], false);
    expect(Object.keys(settings.record()!.values).toSorted()).toEqual([
      "hash-max-listpack-entries",
      "hash-max-listpack-value",
      "hll-sparse-max-bytes",
      "list-compress-depth",
      "list-max-listpack-size",
      "maxmemory-policy",
      "set-max-intset-entries",
      "stream-node-max-bytes",
      "stream-node-max-entries",
      "zset-max-listpack-entries",
      "zset-max-listpack-value",
    ]);
    expect(settings.change(["lua-step-limit", "2000"])).toBeNull();
    expect(settings.record()!.values).toHaveProperty("lua-step-limit", "2000");
  });

  it("include search-default-dialect among those copied to other shards, and omit it from the stored record while it has its default value", () => {
    const [first, other] = [fresh().settings, fresh()];
    first.begin([], false);
    expect(first.record()!.values).not.toHaveProperty("search-default-dialect");
    first.change(["search-default-dialect", "3"]);
    other.settings.copyShared(first.sharedWords());
    expect(other.settings.record()!.values).toHaveProperty("search-default-dialect", "3");
    expect(other.limits).toEqual(defaultCollectionLimits());
  });

  it("are copied from the first shard, except unknown settings and unshared ones such as maxmemory-policy", () => {
    const [first, other] = [fresh().settings, fresh().settings];
    first.change(["default-read-consistency", "linearizable", "maxmemory-policy", "allkeys-lru"]);
    other.copyShared(["later-setting", "1", ...first.sharedWords()]);
    expect(other.current).toEqual({ ...OLD_DEFAULTS, defaultReadConsistency: "linearizable" });
    expect(other.revision).toBe(0);
  });
});
