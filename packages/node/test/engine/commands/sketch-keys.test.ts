/**
 * Checks that the probabilistic structures (Bloom filters and the like) behave like other values in key commands, type checks and
 * snapshots.
 */
import { Keyspace } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import { snapshotOf } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import type { CommandSpec } from "../../../src/engine/commands/command.ts";
import { payloadFooter } from "../../../src/engine/rdb/payload.ts";
import { KeyspaceClient } from "./keyspace-client.ts";

const STRUCTURES: readonly (readonly [type: string, make: string, read: string])[] = [
  ["MBbloom--", "BF.ADD k a", "BF.INFO k"],
  ["MBbloomCF", "CF.ADD k a", "CF.INFO k"],
  ["CMSk-TYPE", "CMS.INITBYDIM k 10 5", "CMS.INFO k"],
  ["TopK-TYPE", "TOPK.RESERVE k 3", "TOPK.INFO k"],
  ["TDIS-TYPE", "TDIGEST.CREATE k", "TDIGEST.INFO k"],
];
const ADDITIONS: Readonly<Record<string, (item: number) => string>> = {
  "MBbloom--": (item) => `BF.ADD k ${item}`,
  MBbloomCF: (item) => `CF.ADD k ${item}`,
  "CMSk-TYPE": (item) => `CMS.INCRBY k ${item} 2`,
  "TopK-TYPE": (item) => `TOPK.INCRBY k item${item} ${item + 1}`,
  "TDIS-TYPE": (item) => `TDIGEST.ADD k ${item} 1 2 3 4 5`,
};
const FOOTER_BYTES = 10;
/** The command groups that the wrong-type test skips, because they accept any type, take no key or are meant for these structures. */
const FOR_ALL = new Set(["generic", "probabilistic", "server", "scripting", "ferrite"]);
const OVERWRITING = /^(set|setex|psetex|mset|delex|.*store)$/;

describe.each(STRUCTURES)("A value of the type %s", (type, make, read) => {
  it("is copied, renamed, expired and deleted like other values", () => {
    let nowMs = 1_800_000_000_000;
    const client = new KeyspaceClient({ nowMs: () => nowMs });
    client.ask(make);
    const facts = client.ask(read);
    expect(client.ask("TYPE k")).toBe(type);
    expect(client.ask(`SCAN 0 TYPE ${type}`)).toEqual(["0", ["k"]]);
    expect(client.ask("SCAN 0 TYPE string")).toEqual(["0", []]);
    expect(client.ask("MEMORY USAGE k")).toBeGreaterThan(100);
    expect(client.ask("COPY k other")).toBe(1);
    expect(client.ask("DEL k")).toBe(1);
    expect(client.ask("RENAME other k")).toBe("OK");
    expect(client.ask(read)).toEqual(facts);
    expect(client.ask("PEXPIRE k 100")).toBe(1);
    expect(client.ask("PTTL k")).toBe(100);
    nowMs += 101;
    expect(client.ask("EXISTS k")).toBe(0);
    client.ask(make);
    expect(client.ask("TTL k")).toBe(-1);
  });

  function dumped(): { client: KeyspaceClient; payload: Buffer } {
    const client = new KeyspaceClient();
    client.ask(make);
    for (let item = 0; item < 150; item++) client.ask(ADDITIONS[type](item));
    return { client, payload: Buffer.from(client.ask("DUMP k") as string, "latin1") };
  }

  it("is copied exactly by DUMP and RESTORE", () => {
    const { client, payload } = dumped();
    const facts = client.ask(read);
    client.send(["RESTORE", "copy", "0", payload]);
    expect(client.ask("RENAME copy k")).toBe("OK");
    expect(client.ask(read)).toEqual(facts);
    expect(client.ask("DUMP k")).toBe(payload.toString("latin1"));
  });

  it("is either refused by RESTORE or usable if a byte of its payload is changed", () => {
    const { client, payload } = dumped();
    let refusals = 0;
    const length = payload.length - FOOTER_BYTES;
    // The headers are at the start, and the heap of a top-k list is at the end.
    const places = Array.from({ length }, (_, at) => at).filter(
      (at) => at < 120 || at > length - 70,
    );
    for (const at of places) {
      const changed = Buffer.from(payload.subarray(0, length));
      changed[at] ^= 0x81;
      client.ask("DEL k");
      client.send(["RESTORE", "k", "0", Buffer.concat([changed, payloadFooter(changed)])]);
      if (client.ask("EXISTS k") === 0) refusals++;
      else
        expect([client.ask(ADDITIONS[type](at)), client.ask(read)].join()).not.toMatch(
          /NaN|internal/,
        );
    }
    expect(refusals).toBeGreaterThan(15);
    client.evaluator.keyspace.checkInvariants();
  });

  it("is included in snapshots and in the state hash", () => {
    const client = new KeyspaceClient();
    client.ask(make);
    const { evaluator } = client;
    const restored = new Keyspace({ hashSeed: 0x5eed });
    const restoring = restored.restore();
    restoring.write(snapshotOf(evaluator.keyspace));
    restoring.end();
    restored.checkInvariants();
    expect(restored.stateHash()).toBe(evaluator.keyspace.stateHash());
    const facts = client.ask(read);
    evaluator.keyspace = restored;
    expect(client.ask(read)).toEqual(facts);
  });

  it("is refused by the commands for other types, except by those that never fail on a wrong type, such as MGET and SETNX", () => {
    const client = new KeyspaceClient();
    const commands = client.evaluator.table.commands.filter(isForOneType);
    expect(commands.length).toBeGreaterThan(100);
    client.ask(make);
    const facts = client.ask(read);
    const taken = commands.filter(({ name, arity, keySpecs }) => {
      const words = [name, ...Array.from({ length: Math.abs(arity) - 1 }, () => "1")];
      const search = keySpecs[0]?.beginSearch;
      if (search?.kind !== "index") return false;
      words[search.index] = "k";
      return !/^-(WRONGTYPE|ERR)/.test(String(client.send(words)));
    });
    expect(taken.map(({ name }) => name)).toEqual(["json.mget", "mget", "msetnx", "setnx"]);
    expect(client.ask(read)).toEqual(facts);
  });
});

function isForOneType({ kind, group, name, keySpecs }: CommandSpec): boolean {
  const hasKey = (kind === "read" || kind === "write") && keySpecs.length > 0;
  return hasKey && !FOR_ALL.has(group) && !OVERWRITING.test(name);
}
