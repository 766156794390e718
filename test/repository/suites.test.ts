import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { describe, expect, test } from "vitest";

import { runPlan, type PlanOptions } from "../../scripts/suites/run-plan.ts";
import type { Step } from "../../scripts/suites/steps.ts";
import { PlantedTree, repository } from "./planted-tree.ts";

const VITEST = ["node_modules/vitest/vitest.mjs", "run", "--maxWorkers=1"];

/** A git checkout with these test files, and the step that runs them. */
function plantSuite(files: Record<string, string>) {
  const tree = new PlantedTree();
  tree.write("package.json", `{ "type": "module" }`);
  tree.write(".gitignore", "node_modules\nresults\n");
  tree.write("vitest.config.ts", `export default { test: { include: ["test/**/*.test.ts"] } };\n`);
  for (const [name, text] of Object.entries(files)) {
    tree.write(`test/${name}`, `import { test, expect } from "vitest";\n${text}`);
  }
  for (const args of [
    ["init", "--quiet"],
    ["add", "--all"],
  ])
    execFileSync("git", args, { cwd: tree.root });
  const paths = Object.keys(files).map((name) => `test/${name}`);
  return { tree, step: { name: "planted", args: VITEST, files: paths, timeoutMs: 250_000 } };
}

function planOf(steps: Step[]) {
  return [{ name: "stage", stepsAtOnce: 1, steps }];
}

async function run(tree: PlantedTree, steps: Step[], options: Partial<PlanOptions> = {}) {
  const lines: string[] = [];
  const isGreen = await runPlan(planOf(steps), {
    root: tree.root,
    selection: [],
    mode: "new",
    abort: new AbortController().signal,
    print: (line) => lines.push(line),
    ...options,
  });
  const output = lines.join("\n");
  return { isGreen, output, summary: lines.at(-1)!, total: output.split("\n").at(-1) };
}

async function runSuite(files: Record<string, string>) {
  const { tree, step } = plantSuite(files);
  return await run(tree, [step]);
}

function program(name: string, script: string, timeoutMs = 30_000) {
  return { name, args: ["--eval", script], timeoutMs };
}

describe("A vitest suite", () => {
  test("reports the numbers of passed, failed and skipped tests", async () => {
    const { isGreen, summary } = await runSuite({
      "a.test.ts": `test("a", () => {});\ntest("b", () => expect(1).toBe(2));\ntest.skip("c", () => {});\n`,
    });
    expect(isGreen).toBe(false);
    expect(summary).toContain("1 passed, 1 failed, 1 skipped");
    // The summary after all suites repeats each failure and its reason.
    expect(summary).toMatch(/a\.test\.ts: b\n.*expected 1 to be 2/);
  });

  test("reports where long values differ, and at which line of the test", async () => {
    const { summary } = await runSuite({
      "a.test.ts": `const long = Array.from({ length: 50 }, (_, at) => at);\ntest("a", () => expect(long.with(37, 1000)).toEqual(long));\n`,
    });
    expect(summary).toMatch(/\n +- +37,\n +\+ +1000,\n +at \S+a\.test\.ts:3:\d+\n/);
  });

  test("fails when a file does not load, though no test failed", async () => {
    const { total, summary } = await runSuite({
      "a.test.ts": `test("a", () => {});\n`,
      "b.test.ts": `throw new Error("does not load");\n`,
    });
    expect(total).toBe("1 passed, 1 failed");
    expect(summary).toContain("b.test.ts: does not load");
  });

  test("fails when a file has no test, or vitest does not find it", async () => {
    const { tree, step } = plantSuite({ "a.test.ts": "" });
    const { total, summary } = await run(tree, [
      { ...step, files: [...step.files, "test/b.test.ts"] },
    ]);
    expect(total).toBe("0 passed, 2 failed");
    expect(summary).toContain("b.test.ts: the step ended with exit code 1");
  });

  test("fails when an error is thrown outside of any test", async () => {
    const { isGreen, total, summary } = await runSuite({
      "a.test.ts": `test("a", async () => {\n  void Promise.reject(new Error("lost"));\n  await new Promise((resolve) => setImmediate(resolve));\n});\n`,
    });
    expect([isGreen, total]).toEqual([false, "1 passed, 1 failed"]);
    expect(summary).toContain("a.test.ts: outside of any test: lost");
  });

  test("fails when a beforeAll hook throws, and names the group and the error", async () => {
    const { summary } = await runSuite({
      "a.test.ts": `import { beforeAll, describe } from "vitest";\ntest("a", () => {});\ndescribe("group", () => {\n  beforeAll(() => { throw new Error("no server"); });\n  test("b", () => {});\n});\n`,
    });
    expect(summary).toContain("1 passed, 1 failed, 1 skipped");
    expect(summary).toContain("a.test.ts: group: no server");
  });
});

describe("A step of the test runner that runs a plain program", () => {
  test.each([
    ["passes with exit code 0", "process.exitCode = 0", "1 passed, 0 failed"],
    ["fails with any other exit code", "process.exitCode = 3", "0 passed, 1 failed"],
    [
      "fails if a signal kills the program",
      "process.kill(process.pid, 'SIGKILL')",
      "0 passed, 1 failed",
    ],
  ])("%s", async (_, script, expected) => {
    const { total } = await run(new PlantedTree(), [program("planted", script)]);
    expect(total).toBe(expected);
  });

  test("is killed and fails if it exceeds its timeout", async () => {
    const step = program("planted", "setInterval(() => {}, 1000)", 200);
    expect(await run(new PlantedTree(), [step])).toMatchObject({
      isGreen: false,
      total: "0 passed, 1 failed",
    });
  });
});

test("The last line of the test runner's summary has the totals, and a run in append mode adds to the previous results", async () => {
  const tree = new PlantedTree();
  await run(tree, [program("a", "")]);
  const failing = program("b", "process.exitCode = 1");
  expect((await run(tree, [failing], { mode: "append" })).total).toBe("1 passed, 1 failed");
  expect((await run(tree, [failing])).total).toBe("0 passed, 1 failed");
});

describe("A tier that resumes", () => {
  const RESUME = { mode: "resume" } as const;
  /** Each file notes its start. The second one to start waits while `results/hold` exists. */
  const NOTING = `import { appendFileSync, existsSync, readFileSync } from "node:fs";
    test("notes its start", async () => {
      appendFileSync("results/started", import.meta.filename.at(-9));
      const isHeld = () => existsSync("results/hold") && readFileSync("results/started").length === 2;
      await expect.poll(isHeld, { timeout: 100_000 }).toBe(false);
    }, 200_000);`;

  function started(tree: PlantedTree): string {
    const path = join(tree.root, "results/started");
    return existsSync(path) ? readFileSync(path, "utf8") : "";
  }

  test("continues after SIGKILL with the files that had not passed, and starts again after a source file has changed", async () => {
    const { tree, step } = plantSuite({
      "a.test.ts": NOTING,
      "b.test.ts": NOTING,
      "c.test.ts": NOTING,
    });
    tree.write("results/hold", "");
    const options = JSON.stringify({ root: tree.root, selection: [], ...RESUME });
    const script = `import(${JSON.stringify(join(repository, "scripts/suites/run-plan.ts"))}).then(({ runPlan }) =>
      runPlan(${JSON.stringify(planOf([step]))}, { ...${options}, abort: new AbortController().signal, print() {} }))`;
    const killed = spawn(process.execPath, ["-e", script], { detached: true, stdio: "ignore" });
    await expect.poll(() => started(tree).length).toBe(2);
    const [first] = started(tree);
    const record = () =>
      execFileSync("sh", ["-c", "cat results/tests/*"], { cwd: tree.root, encoding: "utf8" });
    await expect.poll(record).toContain(`${first}.test.ts`);
    process.kill(-killed.pid!, "SIGKILL");
    await once(killed, "exit");

    const second = await run(tree, [step], RESUME);
    expect(second).toMatchObject({ isGreen: true, total: "3 passed, 0 failed" });
    expect(second.output).toContain("1 of 3 test files and programs have passed on tree");
    expect(started(tree)).toHaveLength(4);
    expect(started(tree).slice(1)).not.toContain(first);

    expect(await run(tree, [step], RESUME)).toMatchObject({ isGreen: true });
    expect(started(tree)).toHaveLength(4);

    tree.write("src/new.ts", "export {};\n");
    expect(await run(tree, [step], RESUME)).toMatchObject({ isGreen: true });
    expect(started(tree)).toHaveLength(7);
  });

  test("prints a failure before the next step starts, repeats only what failed, and names a failure that did not recur", async () => {
    const { tree } = plantSuite({});
    const steps = [
      program("unsteady", "if (!fs.existsSync('results/fixed')) throw new Error('not yet')"),
      program("steady", "fs.appendFileSync('results/started', 's')"),
    ];
    const first = await run(tree, steps, RESUME);
    expect(first.isGreen).toBe(false);
    expect(first.output).toMatch(/FAILED unsteady: .*\[steady\] started/s);
    tree.write("results/fixed", "");
    const second = await run(tree, steps, RESUME);
    expect(second).toMatchObject({ isGreen: true, total: "2 passed, 0 failed" });
    expect(second.output).toContain("unsteady failed in an earlier run");
    expect(started(tree)).toBe("s");
  });

  test("stops and records nothing more when a file changes during the run", async () => {
    const { tree } = plantSuite({});
    const steps = [program("editing", "fs.writeFileSync('new.ts', '')"), program("later", "")];
    const { isGreen, output, total } = await run(tree, steps, RESUME);
    expect([isGreen, total]).toEqual([false, "0 passed, 0 failed"]);
    expect(output).toContain("A file changed during the run");
  });

  test("runs only a selection, says how much of the tier that is, and rejects a name that matches nothing", async () => {
    const { tree } = plantSuite({});
    const steps = [program("a", ""), program("b", "")];
    const { output } = await run(tree, steps, { ...RESUME, selection: ["b"] });
    expect(output).toContain("1 of 2 test files and programs have passed");
    await expect(run(tree, steps, { selection: ["c"] })).rejects.toThrow(/nothing matches c/);
  });
});

describe("A test run leaves no server behind", () => {
  /** This server pauses itself, so it reacts to nothing but SIGKILL. */
  const SERVER = `const server = require("node:net").createServer().listen(0, "127.0.0.1", () => {
    console.log(server.address().port);
    process.kill(process.pid, "SIGSTOP");
  });`;
  const SUITE = `require("node:child_process").spawn(process.execPath, ["-e", ${JSON.stringify(SERVER)}], { stdio: "inherit" });`;
  const RUNNER = `import(${JSON.stringify(join(repository, "scripts/suites/process-group.ts"))})
    .then(({ runInProcessGroup }) => runInProcessGroup(process.execPath, ["-e", ${JSON.stringify(SUITE)}], { cwd: "." }));`;
  const NPM = `require("node:child_process").spawn(process.execPath, ["-e", ${JSON.stringify(RUNNER)}], { stdio: "inherit" });`;

  async function isListening(port: number): Promise<boolean> {
    const socket = connect(port, "127.0.0.1");
    const connected = await once(socket, "connect").then(
      () => true,
      () => false,
    );
    socket.destroy();
    return connected;
  }

  test.each([
    ["the runner", "SIGKILL", RUNNER],
    ["the runner", "SIGINT", RUNNER],
    ["npm", "SIGKILL", NPM],
  ] as const)("when %s gets %s", async (_, signal, program) => {
    const run = spawn(process.execPath, ["-e", program], { stdio: ["ignore", "pipe", "inherit"] });
    const port = Number(String(await once(run.stdout, "data")));
    expect(await isListening(port)).toBe(true);
    run.kill(signal);
    await expect.poll(() => isListening(port), { interval: 200 }).toBe(false);
  });
});
