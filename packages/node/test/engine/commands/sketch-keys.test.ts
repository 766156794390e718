/**
 * Checks that the probabilistic structures (Bloom filters and the like) behave like other values in key commands, type checks and
 * snapshots.
 */
import { Keyspace } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import { snapshotOf } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import type { CommandSpec } from "../../../src/engine/commands/command.ts";
import { KeyspaceClient } from "./keyspace-client.ts";

const STRUCTURES: readonly (readonly [type: string, make: string, read: string])[] = [
  ["MBbloom--", "BF.ADD k a", "BF.INFO k"],
  ["MBbloomCF", "CF.ADD k a", "CF.INFO k"],
  ["CMSk-TYPE", "CMS.INITBYDIM k 10 5", "CMS.INFO k"],
  ["TopK-TYPE", "TOPK.RESERVE k 3", "TOPK.INFO k"],
  ["TDIS-TYPE", "TDIGEST.CREATE k", "TDIGEST.INFO k"],
];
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

  it("is refused by DUMP", () => {
    const client = new KeyspaceClient();
    client.ask(make);
    expect(client.ask("DUMP k")).toBe(`-ERR DUMP can not pack a value of the type ${type}`);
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
