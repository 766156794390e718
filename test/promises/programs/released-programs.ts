/** Runs programs that were written for a released version against a checkout. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../e2e/harness/cluster.ts";
import { runProgram } from "../../e2e/harness/program.ts";
import { RespClient } from "../../e2e/harness/resp-client.ts";
import { pathWithFerrite } from "../ferrite-command.ts";
import { freeClusterPorts, type Ports } from "../launch.ts";

/** The timeout is long, because an operator's script starts `ferrite` twenty times. */
const TIMEOUT_MS = 200_000;

/** Each program's output lines, by file name. */
export type Printed = Readonly<Record<string, readonly string[]>>;

/**
 * Runs each program of `folder` in a temporary directory, and throws at the first failure. The environment gives the
 * ports of three running nodes (PORT_1 ...) and free ports for another (OWN_PORT, OWN_HTTP_PORT).
 */
export async function runReleasedPrograms(
  folder: string,
  world: { readonly ferrite: string; readonly cluster: Ports },
): Promise<Printed> {
  const printed: Record<string, readonly string[]> = {};
  for (const name of readdirSync(folder).filter((file) => /\.(sh|ts)$/.test(file))) {
    const directory = mkdtempSync(join(tmpdir(), "ferrite-program-"));
    try {
      await lead("node1", world.cluster.clients[0]);
      const own = await freeClusterPorts(1);
      const [runner, ...words] = name.endsWith(".sh")
        ? ["sh"]
        : [process.execPath, "--disable-warning=ExperimentalWarning"];
      const ran = await runProgram(runner, [...words, join(folder, name)], {
        directory,
        timeoutMs: TIMEOUT_MS,
        environment: {
          PATH: pathWithFerrite(join(directory, "bin"), world.ferrite),
          HOME: directory,
          ...Object.fromEntries(
            world.cluster.clients.map((port, at) => [`PORT_${at + 1}`, `${port}`]),
          ),
          OWN_PORT: `${own.clients[0]}`,
          OWN_HTTP_PORT: `${own.http[0]}`,
        },
      });
      if (ran.exitCode !== 0) {
        const output = `${lastWritten(directory)}\n${ran.errorOutput}${ran.output}`;
        throw new Error(`${name}: exit code ${ran.exitCode}\n${output}`);
      }
      printed[name] = ran.output.trimEnd().split("\n");
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  }
  return printed;
}

/** Programs redirect the output of `ferrite` to text files, so the newest one explains a failure. */
function lastWritten(directory: string): string {
  const writtenAtMs = (file: string): number => statSync(join(directory, file)).mtimeMs;
  const files = readdirSync(directory).filter((file) => file.endsWith(".txt"));
  const last = files.toSorted((one, other) => writtenAtMs(one) - writtenAtMs(other)).at(-1);
  return last === undefined ? "" : `${last}: ${readFileSync(join(directory, last), "utf8")}`;
}

/** Makes a fixed node the leader, because output can depend on it: `WAIT 1` returns 1 on a follower and may return 2 on the leader. */
async function lead(name: string, port: number): Promise<void> {
  const client = await RespClient.connect(port);
  try {
    await until(`${name} leads`, async () => {
      const info = await client.call("INFO", "raft");
      if (typeof info === "string" && info.includes("raft_role:leader")) return true;
      await client.call("FERRITE.LEADER", "TRANSFER", name);
      return false;
    });
  } finally {
    client.close();
  }
}
