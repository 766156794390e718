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
  const results: CheckResult[] = [];
  for (const path of secretFiles(node.config)) {
    // Other checks report missing or inaccessible files.
    const found = await stat(path).catch(() => null);
    if (found === null || (found.mode & OTHERS) === 0) continue;
    const symptom = `other users of this machine can access ${path}`;
    const command = `chmod go= ${shellWord(path)}`;
    results.push(error(check, { symptom, cause: "it contains keys, passwords or data", command }));
  }
  const fine = good(check, "keys, settings and data are accessible only to the node's user");
  return [...(results.length > 0 ? results : [fine]), ...userCheck(node)];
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
