import { describe, expect, it } from "vitest";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { Argv } from "../../../src/engine/resp/argv.ts";
import { UnreadRequestGate } from "../../../src/server/redis/connection/decoding.ts";

const table = createCommandTable();

function evaluate(words: readonly string[], argumentCount: number): string | null {
  const refuse = (command: { readonly name: string }): string | null =>
    command.name === "get" ? null : `NOPERM ${command.name}`;
  const argv = new Argv();
  argv.reset(Buffer.from(words.join("")));
  let at = 0;
  for (const word of words) {
    argv.push(at, at + word.length);
    at += word.length;
  }
  return new UnreadRequestGate(table, refuse).evaluate(argv, argumentCount);
}

describe("A large request that has only partly arrived (S20, S23)", () => {
  it("is accepted if its command is allowed", () => {
    expect(evaluate(["GET"], 2)).toBeNull();
  });

  it("is refused if its command is not allowed, without checking its arguments", () => {
    expect(evaluate(["SeT"], 3)).toBe("NOPERM set");
    expect(evaluate(["set", "key"], 3)).toBe("NOPERM set");
    expect(evaluate(["client", "KILL"], 4)).toBe("NOPERM client|kill");
  });

  it("gets the same error as a complete request for an unknown command, an unknown subcommand or the wrong arity", () => {
    expect(evaluate(["nonsense"], 2)).toBe("ERR unknown command 'nonsense'");
    expect(evaluate([], 1)).toBe("ERR unknown command ''");
    expect(evaluate(["set"], 2)).toBe("ERR wrong number of arguments for 'set' command");
    expect(evaluate(["client", "nonsense"], 3)).toBe(
      "ERR unknown subcommand 'nonsense'. Try CLIENT HELP.",
    );
  });

  it("is refused if the large part is its subcommand's name", () => {
    expect(evaluate(["client"], 3)).toBe("ERR unknown subcommand. Try CLIENT HELP.");
    expect(evaluate(["command"], 2)).toBe("ERR unknown subcommand. Try COMMAND HELP.");
  });
});
