/** Checks a stopped node: its settings, machine, ports and peers. */
import { resolve } from "node:path";
import { checkNode, error, good, unknown, warning, type CheckResult } from "@ferrite/node/checkup";
import {
  ConfigError,
  parseConfig,
  readConfigFile,
  type NodeConfig,
  type ParsedConfig,
} from "@ferrite/node/config";
import { dataDirectoryOwner } from "@ferrite/node/machine";
import { isThere } from "@ferrite/node/text-files";
import { CliError } from "../errors.ts";
import { hostFacts } from "../start/given-settings.ts";
import { obstaclesOf } from "../start/other-ports.ts";
import { shellWord, typedLine } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";
import { of, type Finding } from "./diagnosis.ts";
import { peerChecks } from "./peer-checks.ts";
import { safeModeCheck } from "./safe-mode-check.ts";

export async function examineFile(
  world: World,
  file: string,
  scope: "health" | "security",
): Promise<readonly Finding[]> {
  const parsed = parse(world, file);
  if (!("config" in parsed)) return of(null, parsed);
  const { config, warnings } = parsed;
  const results: CheckResult[] = warnings.map((text) =>
    warning("settings", {
      symptom: text,
      cause: "this is valid, but probably unintended",
      command: `\${EDITOR:-vi} ${shellWord(file)}`,
    }),
  );
  results.push(...(await checkNode({ config, live: null }, scope)));
  if (scope === "health") {
    results.push(...(await portChecks(world, config)), ...(await peerChecks(world, config)));
  }
  return of(config.nodeName, results);
}

/** Parses the file and the environment as `ferrite start --config` does. @throws CliError notFound */
function parse(world: World, file: string): ParsedConfig | readonly CheckResult[] {
  const { environment } = world;
  if (!isThere(resolve(world.workingDirectory, file))) {
    throw new CliError(
      "notFound",
      `there is no file ${file}: specify the node's configuration file`,
    );
  }
  const host = hostFacts(world);
  try {
    return parseConfig({ environment, file: readConfigFile(file, host) }, host);
  } catch (failure) {
    if (!(failure instanceof ConfigError)) throw failure;
    return failure.problems.map(({ source, text }) =>
      error("settings", {
        symptom: `${source}: ${text}`,
        cause: "the node cannot start with this configuration",
        command: `\${EDITOR:-vi} ${shellWord(file)}`,
      }),
    );
  }
}

async function portChecks(world: World, config: NodeConfig): Promise<readonly CheckResult[]> {
  const check = "ports";
  const owner = dataDirectoryOwner(config.dataDir);
  // Imported late, because it loads the whole server.
  const { checkListening, readSafeModeNotice } = await import("@ferrite/node");
  if (owner !== null) {
    const notice = await readSafeModeNotice(config.dataDir);
    const safeMode = safeModeCheck(notice ?? "", shellWord(config.origin?.file ?? "FILE"));
    if (safeMode !== null) return [safeMode];
    const port = config.port === null ? "" : ` --port ${config.port}`;
    const asked = typedLine(world, `ferrite doctor${port}`);
    return [
      unknown(
        check,
        `this node is running as process ${owner} and holds its ports; check it with ${asked} and your login`,
      ),
    ];
  }
  try {
    await checkListening(config);
    return [good(check, "all ports of the node are free")];
  } catch (failure) {
    const obstacles = obstaclesOf(failure);
    if (obstacles.length === 0) throw failure;
    return obstacles.map(({ setting, text, freePort }) =>
      error(check, {
        symptom: text,
        cause: "the node cannot start without this port",
        command:
          freePort === null
            ? "ss -ltnp   # find the listening process; stop it, or change the address"
            : `ferrite start --config ${shellWord(config.origin?.file ?? "FILE")} --${setting} ${freePort}`,
      }),
    );
  }
}
