/**
 * `pnpm bench cost [WORKLOAD...]`: instructions and allocated bytes per request, compared with `figures.json`. It fails when one has risen.
 *
 *   --record        writes the figures instead
 *   --processes     counts the system calls and copied bytes of real nodes instead
 *   --level LEVEL   the clients' read consistency; the figures are then only printed
 *   --functions N   also prints the N most expensive functions
 *   --no-inlining   counts every function on its own; the figures are then only printed
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { BenchError } from "../errors.ts";
import { versionOf } from "../peers/programs.ts";
import { bundleWorkloads, countCost } from "./callgrind.ts";
import { FIGURES_FILE, rises, type Figures } from "./figures.ts";
import { printProcessCosts } from "./processes.ts";
import { WORKLOADS } from "./workloads.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  allowNegative: true,
  options: {
    record: { type: "boolean", default: false },
    processes: { type: "boolean", default: false },
    level: { type: "string", default: "default" },
    functions: { type: "string", default: "0" },
    inlining: { type: "boolean", default: true },
  },
});
const known = Object.keys(WORKLOADS);
const names = positionals.length === 0 ? known : positionals;
if (names.some((name) => !known.includes(name))) {
  throw new BenchError(`the workloads are ${known.join(", ")}`);
}

async function countInstructions(): Promise<void> {
  if (versionOf("valgrind") === null) throw new BenchError("valgrind is not installed");

  const figures: Figures = JSON.parse(readFileSync(FIGURES_FILE, "utf8"));
  const runtime = `Node.js ${process.version} on ${process.arch}`;
  const isComparable = runtime === figures.runtime || (values.record && names === known);
  if (!isComparable)
    console.log(`skipped: the comparison, as the figures are for ${figures.runtime}`);
  const isStandard = isComparable && values.level === "default" && values.inlining;

  await bundleWorkloads(folder);
  const nodeOptions = values.inlining ? [] : ["--no-turbo-inlining", "--no-maglev-inlining"];
  for (const name of names) {
    const { functions, ...cost } = await countCost(name, {
      folder,
      level: values.level,
      nodeOptions,
    });
    const recorded = figures.workloads[name];
    console.log(
      `${name}: ${cost.instructions} instructions and ${cost.allocatedBytes} allocated bytes per ` +
        `request (recorded: ${recorded?.instructions} and ${recorded?.allocatedBytes})`,
    );
    const ranked = [...functions].toSorted(([, one], [, other]) => other - one);
    for (const [label, count] of ranked.slice(0, Number(values.functions))) {
      console.log(`${count.toFixed(1).padStart(10)}  ${label}`);
    }
    if (!isStandard) continue;
    if (values.record) {
      figures.workloads[name] = cost;
      writeFileSync(FIGURES_FILE, `${JSON.stringify({ ...figures, runtime }, null, 2)}\n`);
    } else {
      for (const rise of rises(recorded, cost)) {
        console.error(
          `${name}: ${rise}. If that is intended, run pnpm bench cost --record ${name}`,
        );
        process.exitCode = 1;
      }
    }
  }
}

const folder = mkdtempSync(join(tmpdir(), "ferrite-cost-"));
try {
  await (values.processes ? printProcessCosts(names, folder) : countInstructions());
} finally {
  rmSync(folder, { recursive: true, force: true });
}
