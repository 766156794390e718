import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import type { CommandSpec, ReadCommand } from "../../../src/engine/commands/command.ts";
import { extractKeys } from "../../../src/engine/commands/registry/key-extraction.ts";
import { CommandTable } from "../../../src/engine/commands/registry/table.ts";
import { Argv } from "../../../src/engine/resp/argv.ts";
import { basicCost } from "../../../src/engine/commands/costs.ts";

const table = createCommandTable();

function toArgv(...words: readonly string[]): Argv {
  const argv = new Argv();
  argv.reset(Buffer.from(words.join(""), "latin1"));
  let at = 0;
  for (const word of words) argv.push(at, (at += word.length));
  return argv;
}

/** A read command with these fields, and defaults for the rest. */
function readWith(facts: Partial<ReadCommand>): ReadCommand {
  return {
    kind: "read",
    name: "made-up",
    summary: "",
    complexity: "",
    since: "1.0.0",
    group: "ferrite",
    arity: -1,
    needsLevel: 0,
    flags: [],
    categories: [],
    keySpecs: [],
    arguments: [],
    cost: basicCost,
    run: () => {},
    ...facts,
  };
}

describe("The command table", () => {
  test("finds every command by its upper-case and its lower-case name", () => {
    const all = table.commands.filter((command) => command.kind !== "container");
    expect(all.length).toBeGreaterThan(40);
    for (const command of all) {
      const argv = toArgv(
        command.name,
        ...Array.from({ length: Math.abs(command.arity) - 1 }, () => "x"),
      );
      expect(table.lookup(argv)).toBe(command);
      const capitals = toArgv(
        command.name.toUpperCase(),
        ...Array.from({ length: Math.abs(command.arity) - 1 }, () => "x"),
      );
      expect(table.lookup(capitals)).toBe(command);
    }
  });

  test("finds sub-commands regardless of letter case, and by full name", () => {
    expect(table.lookup(toArgv("oBJect", "enCODing", "k"))?.name).toBe("object|encoding");
    expect(table.byName("OBJECT|Encoding")?.name).toBe("object|encoding");
    expect(table.byName("object")?.kind).toBe("container");
    expect(table.byName("object|encoding|x")).toBeNull();
    expect(table.byName("get|x")).toBeNull();
  });

  test("finds nothing for a name with one wrong byte", async () => {
    const name = fc.constantFrom("get", "set", "object", "mget");
    await fc.assert(
      fc.property(name, fc.nat({ max: 7 }), fc.integer({ min: 0, max: 255 }), (word, at, byte) => {
        const bytes = Buffer.from(word);
        if (at >= bytes.length) return;
        bytes[at] = byte;
        const changed = bytes.toString("latin1");
        fc.pre(table.commands.every((command) => command.name !== changed.toLowerCase()));
        expect(table.lookup(toArgv(changed, "a", "b"))).toBeNull();
      }),
      { numRuns: scaled(2000) },
    );
  });

  test("does not match a command name that is followed by a NUL byte", () => {
    for (const command of table.commands) {
      expect(table.resolve(toArgv(`${command.name}\x00`, "x")), command.name).toBeNull();
      if (command.kind !== "container") continue;
      for (const subcommand of command.subcommands) {
        const [, name] = subcommand.name.split("|");
        const rest = Array.from({ length: Math.abs(subcommand.arity) - 2 }, () => "x");
        expect(table.lookup(toArgv(command.name, name, ...rest))).toBe(subcommand);
        expect(table.lookup(toArgv(command.name, `${name}\x00`, ...rest))).toBeNull();
      }
    }
  });

  test("refuses a wrong number of arguments", () => {
    expect(table.lookup(toArgv("get"))).toBeNull();
    expect(table.refusal(toArgv("get"))).toBe("ERR wrong number of arguments for 'get' command");
    expect(table.lookup(toArgv("get", "a", "b"))).toBeNull();
    expect(table.lookup(toArgv("mget"))).toBeNull();
    expect(table.lookup(toArgv("object"))).toBeNull();
    expect(table.resolve(toArgv("get"))?.name).toBe("get");
    expect(table.resolve(toArgv("object"))?.name).toBe("object");
  });

  test("distinguishes writes from other commands", () => {
    expect(table.lookupWrite(toArgv("set", "a", "b"))?.name).toBe("set");
    expect(table.lookupWrite(toArgv("get", "a"))).toBeNull();
    expect(table.lookupWrite(toArgv("command"))).toBeNull();
    expect(table.lookupWrite(toArgv("nothing"))).toBeNull();
  });

  test("resolves COMMAND without a sub-command to a handler that runs on the client's node (kind `edge`)", () => {
    expect(table.lookup(toArgv("command"))?.kind).toBe("edge");
  });

  test("treats an empty request as an unknown command", () => {
    expect(table.lookup(new Argv())).toBeNull();
    expect(table.resolve(new Argv())).toBeNull();
    expect(table.refusal(new Argv())).toContain("unknown command ''");
  });

  test("refuses to be built with a duplicate name, an upper-case name, or a sub-command that is not named after its parent", () => {
    const one = readWith({ name: "one" });
    expect(() => new CommandTable([one, one])).toThrow("command one exists twice");
    expect(() => new CommandTable([readWith({ name: "One" })])).toThrow("not lower case");
    const container: CommandSpec = {
      ...one,
      kind: "container",
      subcommands: [readWith({ name: "two|x" })],
    };
    expect(() => new CommandTable([container])).toThrow("sub-command two|x is not named after one");
  });
});

describe("In the command table,", () => {
  const all = table.commands.flatMap((command) =>
    command.kind === "container" ? [command, ...command.subcommands] : [command],
  );

  test.each(all.map((command) => [command.name, command] as const))(
    "%s has flags and key specifications that match its kind",
    (_name, command) => {
      if (command.kind === "container") return;
      const isWrite = command.kind === "write";
      // Scripting commands are exempt: they go through the Raft log, and so are of kind `write`, even without the `write` flag.
      // So does the start of an import, which the category @write must not allow.
      if (command.group !== "scripting" && command.name !== "ferrite.import|begin")
        expect(command.flags.includes("write")).toBe(isWrite);
      // A command of kind `edge` runs on the node that the client is connected to, and must have no keys. The exception is WATCH,
      // which checks whether its keys exist.
      const keySpecs = command.keySpecs.filter(({ flags }) => !flags.includes("not_key"));
      if (command.kind !== "edge" || command.name === "watch") return;
      expect(keySpecs).toEqual([]);
    },
  );
});

describe("A key specification", () => {
  function keysOf(command: ReadCommand, ...words: readonly string[]): readonly number[] | null {
    return extractKeys(command, toArgv(...words))?.map(({ index }) => index) ?? null;
  }

  test("locates every second argument of a range whose end is counted from the last argument", () => {
    const command = readWith({
      keySpecs: [
        {
          flags: ["RO"],
          beginSearch: { kind: "index", index: 1 },
          findKeys: { kind: "range", lastKey: -2, keyStep: 2, limit: 0 },
        },
      ],
    });
    expect(keysOf(command, "x", "a", "1", "b", "2", "end")).toEqual([1, 3]);
  });

  test("locates the first half of the arguments after a keyword, as for XREAD", () => {
    const command = readWith({
      keySpecs: [
        {
          flags: ["RO"],
          beginSearch: { kind: "keyword", keyword: "STREAMS", startFrom: 1 },
          findKeys: { kind: "range", lastKey: -1, keyStep: 1, limit: 2 },
        },
      ],
    });
    expect(keysOf(command, "xread", "count", "2", "streams", "a", "b", "0", "0")).toEqual([4, 5]);
    expect(keysOf(command, "xread", "count", "2")).toEqual([]);
  });

  test("locates the arguments after a keyword that is searched from the end, as for MIGRATE", () => {
    const command = readWith({
      keySpecs: [
        {
          flags: ["RO"],
          beginSearch: { kind: "keyword", keyword: "KEYS", startFrom: -2 },
          findKeys: { kind: "range", lastKey: -1, keyStep: 1, limit: 0 },
        },
      ],
    });
    expect(keysOf(command, "migrate", "h", "p", "", "keys", "a", "b")).toEqual([5, 6]);
  });

  test("S07: locates keys by a count argument, caps a count that is too large, and rejects one that is negative or not a number", () => {
    const command = readWith({
      keySpecs: [
        {
          flags: ["RO"],
          beginSearch: { kind: "index", index: 2 },
          findKeys: { kind: "keynum", keyNumberIndex: 0, firstKey: 1, keyStep: 1 },
        },
      ],
    });
    expect(keysOf(command, "eval", "s", "2", "a", "b", "c")).toEqual([3, 4]);
    expect(keysOf(command, "eval", "s", "0", "a")).toEqual([]);
    expect(keysOf(command, "eval", "s", "999999999", "a", "b")).toEqual([3, 4]);
    expect(keysOf(command, "eval", "s", "-1", "a")).toBeNull();
    expect(keysOf(command, "eval", "s", "x", "a")).toBeNull();
    expect(keysOf(command, "eval", "s")).toBeNull();
  });

  test("skips an argument that is flagged not_key", () => {
    const command = readWith({
      keySpecs: [
        {
          flags: ["RO", "not_key"],
          beginSearch: { kind: "index", index: 1 },
          findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
        },
      ],
    });
    expect(keysOf(command, "x", "a")).toEqual([]);
  });
});
