/** Probabilistic structures behave like other values in key commands, type checks and snapshots. */
import { Keyspace } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import { snapshotOf } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import type { CommandSpec } from "../../../src/engine/commands/command.ts";
import { Asked } from "./asked.ts";

const STRUCTURES: readonly (readonly [type: string, make: string, read: string])[] = [
  ["MBbloom--", "BF.ADD k a", "BF.INFO k"],
  ["MBbloomCF", "CF.ADD k a", "CF.INFO k"],
  ["CMSk-TYPE", "CMS.INITBYDIM k 10 5", "CMS.INFO k"],
  ["TopK-TYPE", "TOPK.RESERVE k 3", "TOPK.INFO k"],
  ["TDIS-TYPE", "TDIGEST.CREATE k", "TDIGEST.INFO k"],
];
/** Command groups that accept any value type or take no key. */
const FOR_ALL = new Set(["generic", "probabilistic", "server", "scripting", "ferrite"]);
const OVERWRITING = /^(set|setex|psetex|mset|delex|.*store)$/;

describe.each(STRUCTURES)("A value of the type %s", (type, make, read) => {
  it("is copied, renamed, expired and deleted like other values", () => {
    let nowMs = 1_800_000_000_000;
    const asked = new Asked({ nowMs: () => nowMs });
    asked.ask(make);
    const facts = asked.ask(read);
    expect(asked.ask("TYPE k")).toBe(type);
    expect(asked.ask(`SCAN 0 TYPE ${type}`)).toEqual(["0", ["k"]]);
    expect(asked.ask("SCAN 0 TYPE string")).toEqual(["0", []]);
    expect(asked.ask("MEMORY USAGE k")).toBeGreaterThan(100);
    expect(asked.ask("COPY k other")).toBe(1);
    expect(asked.ask("DEL k")).toBe(1);
    expect(asked.ask("RENAME other k")).toBe("OK");
    expect(asked.ask(read)).toEqual(facts);
    expect(asked.ask("PEXPIRE k 100")).toBe(1);
    expect(asked.ask("PTTL k")).toBe(100);
    nowMs += 101;
    expect(asked.ask("EXISTS k")).toBe(0);
    asked.ask(make);
    expect(asked.ask("TTL k")).toBe(-1);
  });

  it("is refused by DUMP", () => {
    const asked = new Asked();
    asked.ask(make);
    expect(asked.ask("DUMP k")).toBe(`-ERR DUMP can not pack a value of the type ${type}`);
  });

  it("is included in snapshots and in the state hash", () => {
    const asked = new Asked();
    asked.ask(make);
    const { evaluator } = asked;
    const restored = new Keyspace({ hashSeed: 0x5eed });
    const restoring = restored.restore();
    restoring.write(snapshotOf(evaluator.keyspace));
    restoring.end();
    restored.checkInvariants();
    expect(restored.stateHash()).toBe(evaluator.keyspace.stateHash());
    const facts = asked.ask(read);
    evaluator.keyspace = restored;
    expect(asked.ask(read)).toEqual(facts);
  });

  it("is refused by all commands for other types", () => {
    const asked = new Asked();
    const commands = asked.evaluator.table.commands.filter(isForOneType);
    expect(commands.length).toBeGreaterThan(100);
    asked.ask(make);
    const facts = asked.ask(read);
    const taken = commands.filter(({ name, arity, keySpecs }) => {
      const words = [name, ...Array.from({ length: Math.abs(arity) - 1 }, () => "1")];
      const search = keySpecs[0]?.beginSearch;
      if (search?.kind !== "index") return false;
      words[search.index] = "k";
      return !/^-(WRONGTYPE|ERR)/.test(String(asked.send(words)));
    });
    expect(taken.map(({ name }) => name)).toEqual(["json.mget", "mget", "msetnx", "setnx"]);
    expect(asked.ask(read)).toEqual(facts);
  });
});

function isForOneType({ kind, group, name, keySpecs }: CommandSpec): boolean {
  const hasKey = (kind === "read" || kind === "write") && keySpecs.length > 0;
  return hasKey && !FOR_ALL.has(group) && !OVERWRITING.test(name);
}
