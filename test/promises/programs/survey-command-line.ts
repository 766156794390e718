/** Collects the commands and options of `ferrite`, and the fields of its JSON output. */
import { join } from "node:path";
import { runProgram } from "../../e2e/harness/program.ts";
import type { Ports } from "../launch.ts";
import type { PrintedCommand } from "./command-line-preload.ts";
import type { Facts, Surface } from "./surface.ts";

const PRELOAD = join(import.meta.dirname, "command-line-preload.ts");
/** An internal option between `ferrite dev` and its nodes, which always have the same version. */
const INTERNAL_OPTION = "--supervised";

const REPORTS: readonly (readonly string[])[] = [
  ["status", "--json"],
  ["member", "list", "--json"],
  ["user", "list", "--json"],
  ["user", "show", "default", "--json"],
  ["certs", "show", ".ferrite/certs", "-o", "json"],
  ["audit", "verify", ".ferrite/node1/audit", "--json"],
];

/** `folder` is the working directory of the running `ferrite dev`. */
export async function surveyCommandLine(
  program: string,
  cluster: { readonly ports: Ports; readonly folder: string },
): Promise<Surface> {
  const printed = await run([
    "--disable-warning=ExperimentalWarning",
    "--import",
    PRELOAD,
    program,
  ]);
  const commands = (JSON.parse(printed) as PrintedCommand[]).map(
    ({ name, arguments: words, options }): [string, Facts] => [
      name,
      { arguments: words, options: options.filter((option) => option !== INTERNAL_OPTION) },
    ],
  );
  const reports: Record<string, Facts> = {};
  for (const words of REPORTS) {
    const asksNode = !["certs", "audit"].includes(words[0]);
    const port = asksNode ? ["--port", `${cluster.ports.clients[0]}`] : [];
    const answer = JSON.parse(await run([program, ...words, ...port], cluster.folder)) as unknown;
    reports[`ferrite ${words.join(" ")}`] = { fields: [...new Set(fieldsOf(answer, ""))] };
  }
  return { "command line": Object.fromEntries(commands), "answer of": reports };
}

async function run(words: readonly string[], directory?: string): Promise<string> {
  const options = directory === undefined ? {} : { directory };
  const { exitCode, output, errorOutput } = await runProgram(process.execPath, words, options);
  if (exitCode === 0) return output;
  throw new Error(`${words.join(" ")}: exit code ${exitCode}\n${errorOutput}`);
}

/** Returns field paths such as `members[].name`. */
function fieldsOf(value: unknown, path: string): string[] {
  if (Array.isArray(value)) return value.flatMap((each) => fieldsOf(each, `${path}[]`));
  if (typeof value !== "object" || value === null) return [path];
  return Object.entries(value).flatMap(([name, inner]) =>
    fieldsOf(inner, path === "" ? name : `${path}.${name}`),
  );
}
