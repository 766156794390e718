/** Counts the instructions of `run-workload.ts` with callgrind. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { rolldown } from "rolldown";
import { BenchError } from "../errors.ts";
import { WORKLOADS } from "./workloads.ts";

/** The cost of one request, summed over the three nodes. */
export interface Cost {
  readonly instructions: number;
  readonly allocatedBytes: number;
}

export interface CountOptions {
  /** Holds the bundled program and callgrind's output. */
  readonly folder: string;
  /** The clients' read consistency, or `default`. */
  readonly level: string;
  /** Additional Node.js options. */
  readonly nodeOptions: readonly string[];
}

const REPEATABLE = [
  // V8 compiles and collects on the main thread, on a schedule that does not depend on the clock.
  "--predictable",
  "--hash-seed=1",
  "--min-semi-space-size=16",
  "--max-semi-space-size=16",
  // A full collection would add several percent to whichever run it falls into. Only large values still cause them.
  "--heap-growing-percent=1000",
  "--no-memory-reducer",
  "--expose-gc",
  // The warm-up is short, so V8 optimizes earlier than usual.
  "--invocation-count-for-turbofan=600",
];
const RUN_MS_MAX = 900_000;

/** Bundles the program as the server is bundled. That also shortens its start under valgrind. */
export async function bundleWorkloads(folder: string): Promise<void> {
  const worker = "../../../packages/node/src/app/startup/safe-mode/progress-worker.ts";
  const bundle = await rolldown({
    input: ["run-workload.ts", worker].map((path) => join(import.meta.dirname, path)),
    platform: "node",
    resolve: { conditionNames: ["@ferrite/source", "node", "import", "default"] },
  });
  await bundle.write({ dir: folder, format: "esm" });
  await bundle.close();
}

/** `functions` has the instructions per request of each function, with what V8 has inlined into it. */
export async function countCost(
  name: string,
  { folder, level, nodeOptions }: CountOptions,
): Promise<Cost & { readonly functions: ReadonlyMap<string, number> }> {
  const output = join(folder, `${name}.callgrind`);
  const tool = ["-q", "--tool=callgrind", "--instr-atstart=no", `--callgrind-out-file=${output}`];
  const format = [
    "--dump-instr=yes",
    "--dump-line=no",
    "--compress-pos=no",
    "--compress-strings=no",
  ];
  const node = [
    process.execPath,
    ...REPEATABLE,
    "--perf-basic-prof",
    `--perf-basic-prof-path=${folder}`,
    ...nodeOptions,
  ];
  const child = spawn("valgrind", [...tool, ...format, ...node, "run-workload.js", name, level], {
    cwd: folder,
    stdio: ["pipe", "pipe", "inherit"],
    timeout: RUN_MS_MAX,
  });
  const closed = once(child, "close");
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const nextLine = async (): Promise<string> => {
    const line = await lines.next();
    if (line.done === true) throw new BenchError(`${name} exited early under valgrind`);
    return line.value;
  };
  const codeMap = join(folder, `perf-${child.pid}.map`);
  try {
    for (const state of ["on", "off"]) {
      await nextLine();
      await promisify(execFile)("vgdb", [`--pid=${child.pid}`, "instrumentation", state]);
      child.stdin.write("\n");
    }
    const allocatedBytes = Math.round(Number(await nextLine()));
    await closed;
    const { job, countedRounds } = WORKLOADS[name];
    const requests = countedRounds * job.connections * job.pipeline;
    const functions = byFunction(
      readFileSync(output, "utf8"),
      readFileSync(codeMap, "utf8"),
      requests,
    );
    const instructions = Math.round([...functions.values()].reduce((sum, each) => sum + each));
    return { instructions, allocatedBytes, functions };
  } finally {
    child.kill("SIGKILL");
  }
}

/** Callgrind names native functions. Compiled JavaScript has only an address, which V8's map resolves. */
function byFunction(profile: string, codeMap: string, requests: number): Map<string, number> {
  const code = [...codeMap.matchAll(/^(\w+) (\w+) (.+?)(?: \S+:\d+:\d+)?$/gm)].map(
    ([, start, size, name]) => ({
      start: Number.parseInt(start, 16),
      end: Number.parseInt(start, 16) + Number.parseInt(size, 16),
      name,
    }),
  );
  const functions = new Map<string, number>();
  let current = "";
  let compiled: (typeof code)[number] | undefined;
  let isInclusive = false;
  for (const line of profile.split("\n")) {
    if (line.startsWith("fn=")) current = line.slice(3).replace(/'\d+$|\(.*/, "");
    if (line.startsWith("0x") && !isInclusive) {
      const [address, count = 0] = line.split(" ").map(Number);
      const holds = ({ start, end }: (typeof code)[number]): boolean =>
        start <= address && address < end;
      if (compiled === undefined || !holds(compiled))
        compiled = current.startsWith("0x") ? code.findLast(holds) : undefined;
      const name = compiled?.name ?? current;
      functions.set(name, (functions.get(name) ?? 0) + count / requests);
    }
    // The line after a call has the cost of the callee, which is listed on its own too.
    isInclusive = line.startsWith("calls=");
  }
  return functions;
}
