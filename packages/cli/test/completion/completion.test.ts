import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

async function print(...args: readonly string[]): Promise<string> {
  const world = new FakeWorld();
  expect(await run(args, world), world.errors).toBe(0);
  return world.output;
}

describe("ferrite completion bash", () => {
  let directory = "";

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "ferrite-completion-"));
    writeFileSync(join(directory, "ferrite.bash"), await print("completion", "bash"));
    mkdirSync(join(directory, "two words"));
    writeFileSync(join(directory, "two.rdb"), "");
  });
  afterAll(() => rmSync(directory, { recursive: true }));

  /** Returns the completions that a real bash offers for the last word. */
  function offered(...words: readonly string[]): string[] {
    const script = `source ./ferrite.bash
COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
_ferrite
printf '%s\\n' "\${COMPREPLY[@]}"`;
    const args = ["--norc", "-c", script, "bash", "ferrite", ...words];
    const text = execFileSync("bash", args, { cwd: directory, encoding: "utf8" });
    return text.split("\n").filter((line) => line !== "");
  }

  it.each([
    [["us"], ["user"]],
    [["user", "p"], ["passwd"]],
    [["user", "rm", "--js"], ["--json"]],
    [
      ["import", "--on-conflict", ""],
      ["skip", "replace"],
    ],
    [["import", "--on-conflict", "=", "r"], ["replace"]],
    [
      ["import", "two"],
      ["two words", "two.rdb"],
    ],
    [["backup", "--key-file", "two."], ["two.rdb"]],
    [["restore", "--dir", "two"], ["two words"]],
    [["certs", "che"], ["check"]],
    [
      ["completion", ""],
      ["bash", "zsh", "fish"],
    ],
    [["user", "show", ""], []],
    // Here "audit" is the value of --user, not the audit command, so the options of status are still offered.
    [["status", "--user", "audit", "--wat"], ["--watch"]],
    [["status", "--watch", "--js"], ["--json"]],
  ])("completes the last word of %j to %j", (words, completions) => {
    expect(offered(...words).toSorted()).toEqual([...completions].toSorted());
  });

  it("offers every command listed in the help", async () => {
    const help = await print("--help");
    const names = Array.from(
      help.matchAll(/^ {2}([a-z][a-z-]*)[ |].* {2}\S/gm),
      ([, name]) => name,
    );
    expect(names.length).toBeGreaterThan(10);
    expect(offered("").toSorted()).toEqual(names.filter((name) => name !== "help").toSorted());
  });
});

describe("ferrite completion", () => {
  it.each(["zsh", "fish"])("includes commands, options and choices for %s", async (shell) => {
    const script = await print("completion", shell);
    for (const part of ["passwd", "on-conflict", "skip replace", "create a user or change"]) {
      expect(script).toContain(part);
    }
  });

  it("lists the supported shells when given an unsupported one", async () => {
    const world = new FakeWorld();
    expect(await run(["completion", "tcsh"], world)).toBe(1);
    expect(world.errors).toContain("Allowed choices are bash, zsh, fish");
  });
});
