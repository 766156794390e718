/** Checks the permissions of a node's sensitive files, and the user that it runs as. */
import { stat } from "node:fs/promises";
import type { CheckResult } from "../../server/commands/checkup-view.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { shellWord, type CheckedNode } from "./checked-node.ts";
import { error, good, warning } from "./results.ts";

/** The permission bits of group and others. */
const OTHERS = 0o077;

const SECRET_PATHS = [
  "dataDir",
  "aclFile",
  "tlsKeyFile",
  "tlsKeyPassphraseFile",
  "peerTlsKeyFile",
  "peerTlsKeyPassphraseFile",
  "atRestKeyFile",
  "atRestVaultTokenFile",
  "authTokenFile",
  "auditKeyFile",
  "auditSyslogKeyFile",
] as const;

export async function fileRightChecks(node: CheckedNode): Promise<readonly CheckResult[]> {
  const check = "file-rights";
  const reachable: string[] = [];
  for (const path of secretFiles(node.config)) if (await isReachable(path)) reachable.push(path);
  const results = reachable.map((path) =>
    error(check, {
      symptom: `other users of this machine can access ${path}`,
      cause: "it contains keys, passwords or data",
      command: `chmod go= ${shellWord(path)}`,
    }),
  );
  return [
    ...(results.length > 0
      ? results
      : [good(check, "keys, settings and data are accessible only to the node's user")]),
    ...userCheck(node),
  ];
}

function secretFiles(config: NodeConfig): readonly string[] {
  const { origin } = config;
  // With a password set, the file counts as secret even if it held none at startup.
  const rewritten = config.requirepass === "" ? null : (origin?.file ?? null);
  const files = [
    rewritten,
    ...(origin?.filesWithSecrets ?? []),
    ...SECRET_PATHS.map((field) => config[field]),
  ];
  return [...new Set(files.filter((path) => path !== null))];
}

/** Other checks report missing or inaccessible files. */
async function isReachable(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => null);
  return found !== null && (found.mode & OTHERS) !== 0;
}

function userCheck({ live }: CheckedNode): readonly CheckResult[] {
  // Without a running node, this process is the CLI and its user is irrelevant.
  if (live === null) return [];
  const check = "process-user";
  if (process.getuid?.() !== 0) return [good(check, "the node does not run as root")];
  return [
    warning(check, {
      symptom: "the node runs as root",
      cause: "a vulnerability in the node would compromise the whole machine",
      command: "systemctl edit ferrite   # User=ferrite; in a container: USER, runAsNonRoot",
    }),
  ];
}
