/** Takes the surface of a checkout that is compiled, and runs the programs of a released version with it. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { devWords, freeClusterPorts, LaunchedFerrite } from "../launch.ts";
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
  const program = join(root, "packages/cli/dist/bin.js");
  const folder = mkdtempSync(join(tmpdir(), "ferrite-survey-"));
  const ports = await freeClusterPorts(3);
  const words = [...devWords(ports), "--nodes", "3", "--data-dir", ".ferrite"];
  const ferrite = await LaunchedFerrite.start({ program, folder, words, httpPorts: ports.http });
  try {
    const surface = {
      ...(await surveyServer(ports)),
      ...(await surveyHttp(ports.http[0])),
      ...(await surveyCommandLine(program, { ports, folder })),
      ...surveySettings(root, release),
      ...surveyExports(root),
    };
    const printed = await runProgramsOfThen(release, { ferrite: program, cluster: ports });
    return { surface, printed };
  } finally {
    await ferrite.end("SIGTERM");
    rmSync(folder, { recursive: true, force: true });
  }
}
