/**
 * `pnpm chaos --minutes N [--nodes 3|5] [--seed S] [--faults a,b]`; see options.ts.
 *
 * Exits with 0 if nothing was found, 1 for a violation or a failure of the harness, and 2 for invalid arguments.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { ChaosError } from "./errors.ts";
import { parseOptions, type ChaosOptions } from "./options.ts";
import { isInside, moveInside } from "./own-namespaces.ts";
import { renderReport, type ChaosReport } from "./report.ts";
import { ChaosRun } from "./run-chaos.ts";

const VIOLATIONS_SHOWN_MAX = 20;

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function save(report: ChaosReport): string {
  const folder = fileURLToPath(new URL("../../results/chaos", import.meta.url));
  mkdirSync(folder, { recursive: true });
  const path = join(folder, `${report.startedAt.replaceAll(":", "-")}.json`);
  writeFileSync(path, `${JSON.stringify(report, null, 2)}\n`);
  return path;
}

/**
 * Exits immediately. In a natural exit, Node.js can spin forever while tearing down a lost connection with a pending
 * request (https://github.com/nodejs/node/issues/47748). No output is lost, because writes to pipes, sockets and files
 * are synchronous.
 */
function end(code: number): never {
  process.exit(code);
}

async function run(options: ChaosOptions): Promise<number> {
  const abort = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    // A second signal exits at once. The nodes exit with this process, and the mounts vanish with their namespace.
    process.on(signal, () => (abort.signal.aborted ? process.exit(1) : abort.abort()));
  }
  print(`chaos: seed ${options.seed}`);
  const report = await new ChaosRun(options, { print, abort: abort.signal }).run();
  print(`\n${renderReport(report)}\n`);
  const found = report.verdicts.flatMap(({ checker, violations }) => {
    return violations.map((violation) => `${checker}: ${violation}`);
  });
  for (const line of found.slice(0, VIOLATIONS_SHOWN_MAX)) print(line);
  print(`written to ${save(report)}`);
  print(`chaos: ${found.length === 0 ? "nothing found" : `${found.length} violations`}`);
  return found.length === 0 ? 0 : 1;
}

try {
  const options = parseOptions(process.argv.slice(2), print);
  if (options !== null) {
    if (!isInside()) moveInside({ network: options.network === "namespaces" });
    end(await run(options));
  }
} catch (error) {
  if (!(error instanceof ChaosError)) throw error;
  print(error.message);
  end(error.code === "badArgument" ? 2 : 1);
}
