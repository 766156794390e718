import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { constants, getPriority } from "node:os";
import { join } from "node:path";
import { describe, expect, test } from "vitest";

import { countVitest, describeResults, ResultFile } from "../../scripts/suites/results.ts";
import { runStep } from "../../scripts/suites/run-step.ts";
import type { Step } from "../../scripts/suites/steps.ts";
import { PlantedTree, repository } from "./planted-tree.ts";

const quiet = { abort: new AbortController().signal, print: () => undefined };

/** Runs test files in a temporary source tree the way `npm test` runs a suite. */
async function runSuite(files: Readonly<Record<string, string>>) {
  const tree = new PlantedTree();
  tree.write("package.json", `{ "type": "module" }`);
  tree.write("vitest.config.ts", `export default { test: { include: ["test/**/*.test.ts"] } };\n`);
  for (const [name, text] of Object.entries(files)) {
    tree.write(`test/${name}`, `import { test, expect } from "vitest";\n${text}`);
  }
  const step: Step = {
    name: "planted",
    kind: "vitest",
    args: ["node_modules/vitest/vitest.mjs", "run"],
    niceness: 0,
    timeoutMs: 250_000,
  };
  return await runStep(tree.root, step, new ResultFile(tree.root, false), quiet);
}

function programStep(args: readonly string[], timeoutMs: number): Step {
  return { name: "planted", kind: "program", args, niceness: 0, timeoutMs };
}

describe("A vitest suite", () => {
  test("reports the numbers of passed, failed and skipped tests", async () => {
    const result = await runSuite({
      "a.test.ts": `test("a", () => {});\ntest("b", () => expect(1).toBe(2));\ntest.skip("c", () => {});\n`,
    });
    expect(result).toMatchObject({ passed: 1, failed: 1, skipped: 1 });
    // The summary after all suites repeats each failure and its reason.
    expect(describeResults([result])).toMatch(/a\.test\.ts: b\n.*expected 1 to be 2/);
  });

  test("reports where long values differ, and at which line of the test", async () => {
    const { failures } = await runSuite({
      "a.test.ts": `const long = Array.from({ length: 50 }, (_, at) => at);\ntest("a", () => expect(long.with(37, 1000)).toEqual(long));\n`,
    });
    expect(failures.join("\n")).toMatch(/\n- +37,\n\+ +1000,\n +at \S+a\.test\.ts:3:\d+$/);
  });

  test("fails when a file does not load, though no test failed", async () => {
    const result = await runSuite({
      "a.test.ts": `test("a", () => {});\n`,
      "b.test.ts": `throw new Error("does not load");\n`,
    });
    expect(result).toMatchObject({ passed: 1, failed: 1 });
    expect(describeResults([result])).toContain("b.test.ts: does not load");
  });

  test("fails when there is no test at all", async () => {
    expect(await runSuite({})).toMatchObject({ passed: 0, failed: 1 });
  });

  test("fails when an error is thrown outside of any test", async () => {
    const result = await runSuite({
      "a.test.ts": `test("a", async () => {\n  void Promise.reject(new Error("lost"));\n  await new Promise((resolve) => setImmediate(resolve));\n});\n`,
    });
    expect(result).toMatchObject({ passed: 1, failed: 1 });
    expect(describeResults([result])).toContain("outside of any test: lost");
  });

  test("fails when a beforeAll hook throws, and names the group and the error", async () => {
    const result = await runSuite({
      "a.test.ts": `import { beforeAll, describe } from "vitest";\ntest("a", () => {});\ndescribe("group", () => {\n  beforeAll(() => { throw new Error("no server"); });\n  test("b", () => {});\n});\n`,
    });
    expect(result).toMatchObject({ passed: 1, failed: 1, skipped: 1 });
    expect(describeResults([result])).toContain("a.test.ts: group: no server");
  });

  test("fails when it wrote no report", () => {
    const file = join(new PlantedTree().root, "missing.json");
    expect(countVitest(file, 0)).toMatchObject({ passed: 0, failed: 1, skipped: 0 });
  });
});

describe("A step of the test runner that runs a plain program", () => {
  test.each([
    ["passes with exit code 0", "process.exitCode = 0", 1, 0],
    ["fails with any other exit code", "process.exitCode = 3", 0, 1],
    ["fails if a signal kills the program", "process.kill(process.pid, 'SIGKILL')", 0, 1],
  ])("%s", async (_, script, passed, failed) => {
    const { root } = new PlantedTree();
    const step = programStep(["--eval", script], 30_000);
    const result = await runStep(root, step, new ResultFile(root, false), quiet);
    expect(result).toMatchObject({ passed, failed });
  });

  test("is killed and fails if it exceeds its timeout", async () => {
    const { root } = new PlantedTree();
    const step = programStep(["--eval", "setInterval(() => {}, 1000)"], 200);
    const result = await runStep(root, step, new ResultFile(root, false), quiet);
    expect(result).toMatchObject({ passed: 0, failed: 1 });
  });
});

test("The test runner adds a step's nice value to its own when it runs the step, and still reports the step's result", async () => {
  const tree = new PlantedTree();
  const { root } = tree;
  // Compare with the parent's current priority, which may have changed since the test began.
  const compare =
    "const { getPriority } = require('node:os'); process.exitCode = getPriority() === Math.min(19, getPriority(process.ppid) + 3) ? 0 : 1";
  // The runner sets the priority only after the process has started, so the process waits for a file that the test writes
  // afterwards.
  const waiting = `const look = setInterval(() => { if (!require('node:fs').existsSync('begun')) return; clearInterval(look); ${compare} }, 5)`;
  const step = { ...programStep(["--eval", waiting], 30_000), niceness: 3 };
  const running = runStep(root, step, new ResultFile(root, false), quiet);
  tree.write("begun", "");
  expect(await running).toMatchObject({ passed: 1 });
  const normal = { ...step, niceness: 0 };
  const { failed } = await runStep(root, normal, new ResultFile(root, false), quiet);
  expect(failed).toBe(getPriority() === constants.priority.PRIORITY_LOW ? 0 : 1);
});

test("The last line of the test runner's summary has the totals, and a run in append mode adds to the previous results", () => {
  const { root } = new PlantedTree();
  const counts = { skipped: 0, durationMs: 1, failures: [] };
  new ResultFile(root, false).add({ name: "a", passed: 2, failed: 0, ...counts });
  const second = new ResultFile(root, true);
  second.add({ name: "b", passed: 3, failed: 1, ...counts });
  expect(describeResults(second.all()).split("\n").at(-1)).toBe("5 passed, 1 failed");
  expect(new ResultFile(root, false).all()).toEqual([]);
});

describe("A test run leaves no server behind", () => {
  /** This server pauses itself, so it reacts to nothing but SIGKILL. */
  const SERVER = `const server = require("node:net").createServer().listen(0, "127.0.0.1", () => {
    console.log(server.address().port);
    process.kill(process.pid, "SIGSTOP");
  });`;
  const SUITE = `require("node:child_process").spawn(process.execPath, ["-e", ${JSON.stringify(SERVER)}], { stdio: "inherit" });`;
  const RUNNER = `import(${JSON.stringify(join(repository, "scripts/suites/process-group.mjs"))})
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
