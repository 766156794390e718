/** Takes the surface of a checkout that is compiled, and runs the programs of a released version with it. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { devWords, freeClusterPorts, LaunchedFerrite, type Ports } from "../launch.ts";
import { runProgramsOfThen, type Printed } from "./programs-of-then.ts";
import type { Surface } from "./surface.ts";
import { surveyCommandLine } from "./survey-command-line.ts";
import { surveyExports } from "./survey-exports.ts";
import { surveyHttp } from "./survey-http.ts";
import { surveyServer } from "./survey-server.ts";
import { surveySettings } from "./survey-settings.ts";

export interface Survey {
  readonly surface: Surface;
  readonly printed: Printed;
}

/** `release` is the folder with the programs and settings files of a released version. */
export async function surveyCheckout(root: string, release: string): Promise<Survey> {
  const surface = { ...(await surveyOffers(root)), ...surveySettings(root, release) };
  return { surface, printed: await runOnNewCluster(release, compiledProgram(root)) };
}

/** All of the surface that is the same whichever release it is compared with. */
export function surveyOffers(root: string): Promise<Surface> {
  const program = compiledProgram(root);
  return withCluster(program, [], async (ports, folder) => ({
    ...(await surveyServer(ports)),
    ...(await surveyHttp(ports.http[0])),
    ...(await surveyCommandLine(program, { ports, folder })),
    ...surveyExports(root),
  }));
}

/**
 * The programs of `release`, with `program` as their `ferrite` and their cluster. They read through one node what they have just written
 * through another, with a new connection for each command: by default no version has promised what that prints.
 */
export function runOnNewCluster(release: string, program: string): Promise<Printed> {
  // On a busy machine, a first login at the default cost can take longer than `ferrite status` waits.
  const flags = [
    "--set",
    "read-consistency=linearizable",
    "--set",
    "password-hash-iterations=1000",
  ];
  return withCluster(program, flags, (cluster) =>
    runProgramsOfThen(release, { ferrite: program, cluster }),
  );
}

/** File by file, as the package has it. */
function compiledProgram(root: string): string {
  return join(root, "packages/cli/dist/bin.js");
}

async function withCluster<Result>(
  program: string,
  flags: readonly string[],
  use: (ports: Ports, folder: string) => Promise<Result>,
): Promise<Result> {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-survey-"));
  const ports = await freeClusterPorts(3);
  const words = [...devWords(ports), "--nodes", "3", "--data-dir", ".ferrite", ...flags];
  const ferrite = await LaunchedFerrite.start({ program, folder, words, httpPorts: ports.http });
  try {
    return await use(ports, folder);
  } finally {
    await ferrite.end("SIGTERM");
    rmSync(folder, { recursive: true, force: true });
  }
}
