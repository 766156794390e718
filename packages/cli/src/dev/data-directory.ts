/** Validates and creates the folder of a development cluster, with its certificates and configuration files. */
import { randomBytes } from "node:crypto";
import { mkdir, readdir, readFile, rename, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { CliError, nullIfMissing } from "../errors.ts";
import {
  configText,
  JOIN_TOKEN_BYTES,
  type CertificatePaths,
  type DevOptions,
  type PlannedNode,
} from "./plan.ts";

/** A larger log file is rotated at the next start. One older file is kept. */
export const LOG_FILE_BYTES_MAX: number = 16 * 1024 * 1024;

/** The name of the client certificate that is created with those of the nodes. */
const DEVELOPMENT_CLIENT = "dev";

/** Creates everything that the nodes need. Throws CliError if the folder holds a cluster of another size. */
export async function prepareDataDirectory(
  options: DevOptions,
  nodes: readonly PlannedNode[],
): Promise<void> {
  const { dataDirectory, settings } = options;
  await mkdir(dataDirectory, { recursive: true, mode: 0o700 });
  await refuseOtherSize(options);
  const needed = options.tls || nodes.length > 1;
  const certificates = needed ? await makeCertificates(dataDirectory, nodes) : null;
  const joinToken = randomBytes(JOIN_TOKEN_BYTES).toString("hex");
  for (const node of nodes) {
    const text = configText(node, {
      nodes,
      certificates: certificates?.get(node.name) ?? null,
      settings,
      joinToken,
    });
    // Settings may hold a password.
    await writeFile(node.configFile, text, { mode: 0o600 });
    const log = await stat(node.logFile).catch(nullIfMissing);
    if ((log?.size ?? 0) > LOG_FILE_BYTES_MAX) await rename(node.logFile, `${node.logFile}.1`);
  }
}

async function makeCertificates(
  dataDirectory: string,
  nodes: readonly PlannedNode[],
): Promise<ReadonlyMap<string, CertificatePaths>> {
  // The certificate library is slow to load, and a single node without TLS does not need it.
  const certs = await import("../certs/index.ts");
  const directory = certificateDirectory(dataDirectory);
  const files = await certs.ensureDevelopmentCertificates({
    directory,
    nodeNames: nodes.map((node) => node.name),
  });
  await certs.ensureDevelopmentClient({ directory, name: DEVELOPMENT_CLIENT });
  return files;
}

function certificateDirectory(dataDirectory: string): string {
  return join(dataDirectory, "certs");
}

/** The `redis-cli` options and paths of the generated client certificate. */
export function clientCertificateFlags(
  dataDirectory: string,
): readonly (readonly [string, string])[] {
  const directory = certificateDirectory(dataDirectory);
  return [
    ["--cacert", join(directory, "ca.crt")],
    ["--cert", join(directory, `client-${DEVELOPMENT_CLIENT}.crt`)],
    ["--key", join(directory, `client-${DEVELOPMENT_CLIENT}.key`)],
  ];
}

/** The members are fixed when a cluster is formed, and omitting a shard would make its keys unavailable. */
async function refuseOtherSize({ dataDirectory, nodes, shards }: DevOptions): Promise<void> {
  const names = await readdir(dataDirectory);
  const shardIds = new Map<string, number>();
  for (const file of names.filter((name) => /^node\d+\.conf$/.test(name))) {
    const text = await readFile(join(dataDirectory, file), "utf8");
    shardIds.set(file.slice(0, -".conf".length), Number(/^shard-id (\d+)$/m.exec(text)?.[1] ?? 0));
  }
  const present = names
    .filter((name) => /^node\d+$/.test(name))
    .map((name) => shardIds.get(name) ?? 0);
  if (present.length === 0) return;
  const inFirst = present.filter((id) => id === 0).length;
  // Count configuration files too, because a node's data may have been deleted to watch it recover.
  const size = Math.max(inFirst, [...shardIds.values()].filter((id) => id === 0).length);
  const count = Math.max(...present) + 1;
  const isSameSize = size === nodes || (count === 1 && inFirst === nodes);
  if (isSameSize && count <= shards) return;
  const group = `${size} node${size === 1 ? "" : "s"}`;
  throw new CliError(
    "dataDirectory",
    count === 1
      ? `${dataDirectory} contains a cluster of ${group}. Start it with --nodes ${size}, or give the new one another --data-dir.`
      : `${dataDirectory} contains ${count} shards of ${group}. Start it with --nodes ${size} ` +
          `--shards ${count} or more shards, or give the new one another --data-dir.`,
  );
}
