import { fileURLToPath } from "node:url";
import { describe, expect, it, vi } from "vitest";
import { run } from "../src/program.ts";
import { FakeWorld } from "./fixtures/fake-world.ts";

describe("the command line", () => {
  it("--version prints the version alone", async () => {
    const world = new FakeWorld();
    expect(await run(["--version"], world)).toBe(0);
    expect(world.printed).toEqual(["9.8.7"]);
  });

  it("--help names every command and gives examples", async () => {
    const world = new FakeWorld();
    expect(await run(["--help"], world)).toBe(0);
    for (const name of ["dev", "start", "status", "user", "certs", "Examples:"])
      expect(world.output).toContain(name);
  });

  it("a mistyped command is refused, and a similar command is suggested", async () => {
    const world = new FakeWorld();
    expect(await run(["stat"], world)).toBe(1);
    expect(world.errors).toMatch(/unknown command 'stat'[^]*Did you mean (one of )?sta/);
  });

  it.each(["", "1"])(
    "an unexpected error is printed with a stack trace only if the variable is set: FERRITE_STACK_TRACE=%j",
    async (value) => {
      const world = new FakeWorld();
      world.environment = { FERRITE_STACK_TRACE: value };
      vi.spyOn(world, "print").mockImplementation(() => {
        throw new TypeError("two\nlines");
      });
      expect(await run(["completion", "bash"], world)).toBe(1);
      expect(world.complaints[0]).toMatch(/^ferrite: two lines/);
      expect(world.errors.includes("    at ")).toBe(value !== "");
    },
  );

  it("without arguments, ferrite shows the help and exits with 1", async () => {
    const world = new FakeWorld();
    expect(await run([], world)).toBe(1);
    expect(world.errors).toContain("Usage: ferrite");
  });

  it.each([["dev"], ["status"], ["user"], ["certs"]])("%s has its own help", async (name) => {
    const world = new FakeWorld();
    expect(await run([name, "--help"], world)).toBe(0);
    expect(world.output).toContain(`Usage: ferrite ${name}`);
  });

  it.each([
    ["dev", "--data-dir"],
    ["certs init", "--out"],
  ])(
    "`ferrite %s` prints a single error that names the path if a parent of the given directory is a regular file",
    async (command, option) => {
      const world = new FakeWorld();
      const file = fileURLToPath(import.meta.url);
      const args = [...command.split(" "), option, `${file}/below`];
      expect(await run(args, world)).toBe(1);
      expect(world.complaints).toEqual([expect.stringMatching(/^ferrite: .*below/)]);
    },
  );
});
