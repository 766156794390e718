import { describe, expect, it } from "vitest";
import { run } from "../../src/program.ts";
import { wrapProse } from "../../src/terminal/command-output.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

describe("An invalid command line", () => {
  it.each([
    [["user", "show"], "Run `ferrite user show --help` for usage."],
    [
      ["--timeout", "1", "status"],
      "Put the option after the command: `ferrite status --timeout ...`",
    ],
    [
      ["user", "--port", "1", "list"],
      "Put the option after the command: `ferrite user list --port ...`",
    ],
  ])("%j gets a suggestion of what to type next", async (args, line) => {
    const world = new FakeWorld();
    expect(await run(args, world)).toBe(1);
    expect(world.errors).toContain(line);
  });

  it("gets no advice to move an option if no command has that option", async () => {
    const world = new FakeWorld();
    await run(["user", "--colour", "list"], world);
    expect(world.errors).not.toContain("Put the option after");
  });
});

describe("Help text", () => {
  it("is wrapped to the given width, except for indented examples and words that are too long", () => {
    const text =
      "one two three\nfour five\n\nExamples:\n  $ ferrite a-very-long-example\nunbreakable/word";
    expect(wrapProse(text, 9)).toBe(
      "one two\nthree\nfour five\n\nExamples:\n  $ ferrite a-very-long-example\nunbreakable/word",
    );
  });

  it("has no unindented line wider than 80 columns in the main commands", async () => {
    for (const name of ["dev", "start", "status", "member", "user", "audit", "certs"]) {
      const world = new FakeWorld();
      await run([name, "--help"], world);
      const prose = world.output.split("\n").filter((line) => /^\S/.test(line));
      expect(Math.max(...prose.map((line) => line.length))).toBeLessThanOrEqual(80);
    }
  });
});
