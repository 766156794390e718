/** Collects the public interface of a compiled checkout, and runs a released version's programs against it. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { devWords, freeClusterPorts, LaunchedFerrite, type Ports } from "../launch.ts";
import { runReleasedPrograms, type Printed } from "./released-programs.ts";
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

/** The part of the interface that does not depend on the release being compared. */
export function surveyOffers(root: string): Promise<Surface> {
  const program = compiledProgram(root);
  return withCluster(program, [], async (ports, folder) => ({
    ...(await surveyServer(ports)),
    ...(await surveyHttp(ports.http[0])),
    ...(await surveyCommandLine(program, { ports, folder })),
    ...surveyExports(root),
  }));
}

/** Runs the programs of `release` with `program` as their CLI and cluster. */
export function runOnNewCluster(release: string, program: string): Promise<Printed> {
  // On a busy machine, a first login at the default cost can take longer than `ferrite status` waits.
  const flags = ["--set", "password-hash-iterations=1000"];
  return withCluster(program, flags, (cluster) =>
    runReleasedPrograms(release, { ferrite: program, cluster }),
  );
}

/** The compiler's output, which every release has. */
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
