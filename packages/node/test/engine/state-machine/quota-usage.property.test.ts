/** The memory that quotas account for equals a recount of their keys, whatever has happened to those keys. */
import { hash } from "node:crypto";
import { afterEach, expect, it, vi } from "vitest";
import { KeyUsage } from "../../../../storage/src/keyspace/key-usage.ts";
import { findText, textRange } from "../../../../storage/test/keyspace/keyspace-model.ts";
import { Prng } from "../../../../../test/compat/prng.ts";
import { atDepth } from "../../../../../test/depth.ts";
import { familyOf } from "../../../../../test/fuzz/command-rounds.ts";
import { KEYS } from "../../../../../test/fuzz/described-requests.ts";
import { roundName, roundRandom, rounds } from "../../../../../test/fuzz/fuzz-seed.ts";
import { BatchKind } from "../../../src/engine/state-machine/batch.ts";
import { ColdMachine, transactionOf } from "./cold-machine.ts";
import { encodeWords, RandomWorkload, WRITES } from "./random-workload.ts";

const FAMILIES = [...new Set(WRITES.map(familyOf))];
const RUNS_PER_FAMILY = rounds(atDepth(1, 12));
const STEPS = 100;
const QUOTAS = [
  "a* 900000000 noeviction b* 900000000 allkeys-lru",
  "* 900000000 noeviction c* 900000000 volatile-ttl db1 900000000 allkeys-random",
  "db0 900000000 noeviction a* 900000000 noeviction",
  // Some writes are refused here.
  "a* 20000 noeviction b* 3000 noeviction",
];
const ABORT = encodeWords(["EVAL", "redis.abort('planned')", "0"]);

function accounted({ machine }: ColdMachine) {
  const { quotas } = machine.settings;
  return quotas.all.map((quota) => [quota.scope, quotas.usedBytes(quota), quotas.keyCount(quota)]);
}

function recounted({ machine: { keyspace, settings } }: ColdMachine) {
  const sums = new Map(settings.quotas.all.map((quota) => [quota, { bytes: 0, keys: 0 }]));
  keyspace.scanAll(0n, 1_000_000, 0, (ref) => {
    const quota = settings.quotas.ofEntry(ref);
    if (quota === undefined) return;
    sums.get(quota)!.bytes += keyspace.sizes.exactBytes(ref);
    sums.get(quota)!.keys++;
  });
  return [...sums].map(([{ scope }, { bytes, keys }]) => [scope, bytes, keys]);
}

/** Copies a value to another key in chunks, as a slot move does between shards. Returns after each chunk. */
function* moveInChunks(nodes: readonly ColdMachine[], from: string, to: string) {
  const source = nodes[0].machine.keyspace;
  const ref = findText(source, from, 0);
  if (ref === 0) return;
  const digest = (bytes: Buffer): string => hash("sha1", bytes);
  const running = source.largeValues.beginExport(ref, {
    chunkBytes: 4000,
    digest,
    changeBytesLeft: 1e6,
  });
  running.markChanged();
  for (let left = 10_000, isDone = false; left > 0 && !isDone; left--) {
    const { steps, isCurrent } = running.nextChunk(findText(source, from, 0), true);
    for (const { machine } of nodes)
      machine.keyspace.largeValues.import(textRange(to), Buffer.concat(steps), 0);
    isDone = isCurrent;
    yield;
  }
  running.close();
}

function run(family: string, random: Prng): void {
  const nodes = [new ColdMachine(), new ColdMachine()];
  const [steady, restarted] = nodes;
  const workload = new RandomWorkload(nodes, random, family);
  const check = (): void => {
    expect(accounted(steady), "the accounted memory").toEqual(recounted(steady));
    expect(accounted(restarted), "the accounted memory after restores").toEqual(accounted(steady));
  };
  for (let step = 0; step < STEPS; step++) {
    if (step % 50 === 0) {
      const quotas = random.pick(QUOTAS);
      for (const { machine } of nodes) machine.settings.change(["memory-quota", quotas]);
      expect(steady.machine.settings.current.memoryQuotas).toBe(quotas);
    }
    const kind = random.below(25);
    if (kind < 4) {
      const writes = Array.from({ length: 1 + random.below(6) }, () => workload.write());
      const reply = workload.apply([transactionOf([...writes.map(encodeWords), ABORT])]);
      expect(reply).toMatch(/ were undone/);
    } else if (kind === 4) {
      restarted.restart();
    } else if (kind === 5) {
      const key = random.pick(KEYS);
      for (const node of nodes) node.removeKeys(BatchKind.Eviction, [key]);
    } else if (kind === 6) {
      const [from, to] = [random.pick(KEYS), `${random.pick(KEYS)}-moved`];
      for (const _chunk of moveInChunks(nodes, from, to)) check();
    } else {
      workload.step();
    }
    check();
  }
  for (const { machine } of nodes) machine.keyspace.checkInvariants();
}

afterEach(() => vi.restoreAllMocks());

it("the memory of each quota equals a recount after commands, rollbacks, moves to disk, slot moves and restores", () => {
  for (let round = 0; round < RUNS_PER_FAMILY * FAMILIES.length; round++) {
    const family = FAMILIES[round % FAMILIES.length];
    try {
      run(family, roundRandom(round));
    } catch (cause) {
      throw new Error(`${family} failed in ${roundName(round)}`, { cause });
    }
  }
});

it.each(["rolledBack", "claimPages", "carryPages", "cleared"] as const)(
  "the recount detects a deliberate bug: KeyUsage.%s does nothing",
  (method) => {
    vi.spyOn(KeyUsage.prototype, method).mockReturnValue();
    expect(() => {
      for (let seed = 0; seed < 60; seed++) run("list", new Prng(seed));
    }).toThrow(/the accounted memory/);
  },
);
