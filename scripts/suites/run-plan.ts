/** Runs the stages of a tier, records each result, and skips what the record shows as passed. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { copyFileSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

import { describeFailures, describeResults, ResultRecord, type PartResult } from "./results.ts";
import { partsOf, runStep } from "./run-step.ts";
import type { Plan, Stage, Step } from "./steps.ts";

/** The variables that change which tests run, or how. A result counts only for the same values. */
const TEST_VARIABLES = [
  "CI",
  "STALLS",
  "SPILL_ALL",
  "REDIS_SERVER",
  "VALKEY_SERVER",
  "MIGRATION_SERVER",
  "SENTINEL_CLIENTS",
  "AI_LIBRARIES",
];

export interface PlanOptions {
  readonly root: string;
  /** Names of stages or steps, or beginnings of test files' paths. An empty list selects everything. */
  readonly selection: readonly string[];
  /**
   * - `new` discards the previous results.
   * - `append` runs everything, and adds the previous run's results to the summary.
   * - `resume` keeps one record for each tree, and runs only what has not passed on this one.
   */
  readonly mode: "new" | "append" | "resume";
  readonly abort: AbortSignal;
  readonly print: (line: string) => void;
}

/** Resolves with whether every selected part has passed. The last printed line is `N passed, N failed`. */
export async function runPlan(plan: Plan, options: PlanOptions): Promise<boolean> {
  checkSelection(plan, options.selection);
  return await new PlanRun(plan, options).run();
}

function checkSelection(plan: Plan, selection: readonly string[]): void {
  const unknown = selection.filter((word) =>
    plan.every((stage) => stage.steps.every((step) => selected(stage, step, [word]).length === 0)),
  );
  if (unknown.length === 0) return;
  const names = new Set(plan.flatMap(({ name, steps }) => [name, ...steps.map((s) => s.name)]));
  throw new RangeError(
    `nothing matches ${unknown.join(", ")}; give the path of test files, or one of: ${[...names].join(", ")}`,
  );
}

function selected(stage: Stage, step: Step, selection: readonly string[]): readonly string[] {
  const isWhole =
    selection.length === 0 || selection.includes(stage.name) || selection.includes(step.name);
  return partsOf(step).filter((part) => isWhole || selection.some((word) => part.startsWith(word)));
}

class PlanRun {
  readonly #plan: Plan;
  readonly #options: PlanOptions;
  readonly #startedMs = Date.now();
  /** The git tree under test, if the results are recorded for it. */
  readonly #tree: string | null;
  readonly #record: ResultRecord;
  readonly #treeChanged = new AbortController();
  readonly #abort: AbortSignal;

  constructor(plan: Plan, options: PlanOptions) {
    this.#plan = plan;
    this.#options = options;
    this.#tree = options.mode === "resume" ? workingTree(options.root) : null;
    const name = this.#tree === null ? "latest" : `${this.#tree}-${conditions()}`;
    const path = join(options.root, "results", "tests", `${name}.jsonl`);
    this.#record = new ResultRecord(path, options.mode !== "new");
    this.#abort = AbortSignal.any([options.abort, this.#treeChanged.signal]);
  }

  async run(): Promise<boolean> {
    const { print, selection } = this.#options;
    this.#printProgress();
    for (const stage of this.#plan) {
      const waiting = stage.steps.values();
      const work = async (): Promise<void> => {
        for (const step of waiting) await this.#runStep(stage, step);
      };
      await Promise.all(Array.from({ length: stage.stepsAtOnce }, work));
    }
    for (const { part } of this.#record.unrepeatedFailures()) {
      print(`${part} failed in an earlier run and passed when it was repeated`);
    }
    this.#printProgress();
    print(`\n${describeResults(this.#record.latest())}`);
    return !this.#abort.aborted && this.#countUnpassed(selection) === 0;
  }

  async #runStep(stage: Stage, step: Step): Promise<void> {
    const { root, selection } = this.#options;
    const passed = this.#tree === null ? new Set() : this.#record.passedParts(step.name);
    const parts = selected(stage, step, selection).filter((part) => !passed.has(part));
    if (this.#abort.aborted || parts.length === 0) return;
    const print = (line: string): void => this.#print(`[${step.name}] ${line}`);
    print("started");
    const report = (result: PartResult): void => {
      // A test that is being stopped may fail for that reason.
      if (this.#abort.aborted || !this.#isTreeUnchanged()) return;
      this.#record.add({ ...result, step: step.name, runMs: this.#startedMs });
      for (const failure of describeFailures(result)) print(`FAILED ${failure}`);
    };
    await runStep(step, parts, { root, abort: this.#abort, print, report });
    print("ended");
  }

  #isTreeUnchanged(): boolean {
    if (this.#tree === null || this.#tree === workingTree(this.#options.root)) return true;
    this.#print("A file changed during the run, which therefore stops. Start it again.");
    this.#treeChanged.abort();
    return false;
  }

  #countUnpassed(selection: readonly string[]): number {
    return this.#plan.flatMap((stage) =>
      stage.steps.flatMap((step) => {
        const passed = this.#record.passedParts(step.name);
        return selected(stage, step, selection).filter((part) => !passed.has(part));
      }),
    ).length;
  }

  #printProgress(): void {
    if (this.#tree === null) return;
    const all = this.#plan.flatMap(({ steps }) => steps.flatMap(partsOf)).length;
    const passed = all - this.#countUnpassed([]);
    this.#print(`${passed} of ${all} test files and programs have passed on tree ${this.#tree}`);
  }

  #print(line: string): void {
    const seconds = Math.round((Date.now() - this.#startedMs) / 1000);
    const elapsed = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
    this.#options.print(`${elapsed} ${line}`);
  }
}

/** The ID that the tree of a commit of all files would have, whether they are committed, changed or new. */
function workingTree(root: string): string {
  using folder = mkdtempDisposableSync(join(tmpdir(), "ferrite-index-"));
  const index = join(folder.path, "index");
  const git = (env: NodeJS.ProcessEnv, ...args: string[]): string =>
    execFileSync("git", args, { cwd: root, env, encoding: "utf8" }).trim();
  // With a copy of the real index, git reads only the files that have changed.
  copyFileSync(resolve(root, git(process.env, "rev-parse", "--git-path", "index")), index);
  const env = { ...process.env, GIT_INDEX_FILE: index };
  git(env, "add", "--all");
  return git(env, "write-tree");
}

function conditions(): string {
  const values = [process.version, ...TEST_VARIABLES.map((name) => process.env[name])];
  return createHash("sha256").update(JSON.stringify(values)).digest("hex").slice(0, 8);
}
