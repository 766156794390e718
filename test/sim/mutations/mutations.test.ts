import { spawnSync } from "node:child_process";
import { stripTypeScriptTypes } from "node:module";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { readExplainedIds } from "../../ids.ts";
import { MUTATIONS } from "./catalogue/all.ts";
import { checkName } from "./check-name.ts";
import type { HuntResult } from "./hunt.ts";
import { sourceOf } from "./loader.ts";
import { inScenario, type Hunt, type Mutation, type Patch } from "./mutation.ts";
import { NOT_APPLICABLE } from "./not-applicable.ts";
import { PatchError, patchSource, patchesByFile } from "./patch-source.ts";
import { runOf } from "./runs.ts";
import { SCENARIOS } from "./scenarios/all.ts";

const explained = readExplainedIds();
/** The IDs in test/ids.md that start with R, which stand for known bugs of other replicated stores. */
const KNOWN_BUGS = [...explained.shown, ...explained.waiting].filter((id) => id.startsWith("R"));

function hunt(name: string, hunts: readonly Hunt[]): ReturnType<typeof spawnSync> {
  const program = fileURLToPath(new URL("hunt.ts", import.meta.url));
  const flags = ["--conditions=@ferrite/source", "--disable-warning=ExperimentalWarning"];
  const args = [...flags, program, name, "120", JSON.stringify(hunts)];
  return spawnSync(process.execPath, args, { encoding: "utf8", timeout: 180_000 });
}

function mutationOf(id: string): Mutation {
  return MUTATIONS.find((mutation) => mutation.id === id)!;
}

describe("the mutations (source patches that plant a known bug for the simulator to catch)", () => {
  it.each(MUTATIONS.map((mutation) => [mutation.id, mutation] as const))(
    "include %s, which applies to the current source and leaves valid syntax",
    (_id, mutation) => {
      for (const [file, patches] of patchesByFile(mutation)) {
        expect(() => stripTypeScriptTypes(patchSource(sourceOf(file), patches))).not.toThrow();
      }
    },
  );

  it("patch only production code, have unique IDs and name only simulations that exist", () => {
    expect(new Set(MUTATIONS.map(({ id }) => id)).size).toBe(MUTATIONS.length);
    for (const { patches, hunts } of MUTATIONS) {
      for (const { file } of patches) expect(file).toMatch(/^packages\/\w+\/src\/.+\.ts$/);
      expect(hunts.length).toBeGreaterThan(0);
      for (const { in: name } of hunts) expect(() => runOf(name)).not.toThrow();
    }
  });

  it("cover every known bug that is not listed as not applicable", () => {
    const covered = new Set(MUTATIONS.flatMap(({ bugs }) => bugs));
    expect(covered.size).toBeGreaterThanOrEqual(30);
    expect([...covered].filter((bug) => NOT_APPLICABLE.has(bug))).toEqual([]);
    expect(KNOWN_BUGS.filter((bug) => !covered.has(bug) && !NOT_APPLICABLE.has(bug))).toEqual([]);
  });
});

describe("the simulator's scenarios for catching mutations", () => {
  it.each([...SCENARIOS.keys()])(
    "include %s, which passes on the unmodified code",
    async (name) => {
      const run = runOf(name);
      for (let seed = 1; seed <= 3; seed++) expect(await run(seed)).toEqual([]);
    },
  );

  it("are each used by at least one mutation", () => {
    const used = new Set(MUTATIONS.flatMap(({ hunts }) => hunts.map((each) => each.in)));
    expect(used).toContain("bootstraps");
    expect([...SCENARIOS.keys()].filter((name) => !used.has(name))).toEqual([]);
  });
});

describe("hunt.ts, which runs simulations against one mutation,", () => {
  it("reports the check that caught the mutation", () => {
    const child = hunt("R12", mutationOf("R12").hunts);
    const { caught } = JSON.parse(String(child.stdout)) as HuntResult;
    expect(caught?.check).toBe("history: applied once");
  });

  it("reports that the mutation was not caught if all runs pass", () => {
    const child = hunt("none", [inScenario("sent-twice", 2)]);
    expect(JSON.parse(String(child.stdout))).toMatchObject({ caught: null, runs: 2 });
  });

  it("fails for an unknown mutation or scenario", () => {
    expect(hunt("nobody", []).status).not.toBe(0);
    expect(hunt("none", [inScenario("nowhere", 1)]).status).not.toBe(0);
  });
});

describe("a patch", () => {
  const patch = (find: string, replace: string): Patch => ({ file: "a.ts", find, replace });

  it("is applied together with the other patches of its file, in any order", () => {
    expect(patchSource("one two three", [patch("three", "3"), patch("one", "1")])).toBe("1 two 3");
  });

  it.each([
    ["is missing", "x", [patch("four", "4")]],
    ["occurs twice", "one one", [patch("one", "1")]],
    ["is empty", "one", [patch("", "1")]],
    ["equals its replacement", "one", [patch("one", "one")]],
    ["overlaps another", "one two", [patch("one t", "1"), patch("two", "2")]],
  ])("throws if the text to replace %s", (_why, source, patches) => {
    expect(() => patchSource(source, patches)).toThrow(PatchError);
  });
});

describe("the name of the check that reported a problem", () => {
  it.each([
    ["InvariantError: raft: committedEntryCut: a committed entry", "assertion committedEntryCut"],
    ["node1 stopped: ReplicaError: log matching: node1 and node2 differ", "log matching"],
    ["a: acknowledged 0.00001; is lost", "history: acknowledged writes stay"],
    ["liveness: a request did not end", "liveness"],
  ])("is derived from the message %s", (sentence, name) => {
    expect(checkName(sentence)).toBe(name);
  });

  it("is null if the problem is only a TypeError in the patched code", () => {
    expect(checkName("node1 stopped: TypeError: x is not a function")).toBeNull();
  });
});
