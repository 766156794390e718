/** The command's side of `ferrite user recover`: it leaves a request in the data directory and waits for the reply. */
import { randomBytes } from "node:crypto";
import { stat, unlink } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { hashPassword } from "@ferrite/acl";
import { NodeFileSystem } from "@ferrite/storage";
import type { NodeConfig } from "../../config/node-config.ts";
import {
  isThere,
  readFileBytes,
  replaceFile,
  type FileRights,
} from "../../platform/files/index.ts";
import type { SealingKeys } from "../authorization/file-sealing.ts";
import { configuredSource } from "../encryption-at-rest/configured-source.ts";
import { keyringPath, OpenKeyring, readKeyringFile } from "../encryption-at-rest/keyring-file.ts";
import { storageKeys } from "../encryption-at-rest/keyring.ts";
import {
  claimRequest,
  decodeReply,
  encodeRequest,
  newRequestPath,
  RECOVERY_FILE_BYTES_MAX,
  recoveryRefused,
  replyPathOf,
  REQUEST_LIFETIME_MS,
  type RecoveryReply,
} from "./recovery-files.ts";

/** How long the node has to reply once it has claimed the request. */
export const REPLY_TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 50;
const SALT_BYTES = 16;

/**
 * Asks the running node with this configuration to make `name` an administrator with `password`.
 * @throws if the request cannot be written; nothing was changed then
 */
export async function recoverUser(
  config: NodeConfig,
  { name, password }: { readonly name: string; readonly password: string },
  warn: (message: string) => void,
): Promise<RecoveryReply> {
  const rights = await requestRights(config.dataDir);
  const atRest = await openKeys(config, warn);
  const passwordHash = await hashPassword(Buffer.from(password), {
    salt: randomBytes(SALT_BYTES),
    iterations: config.passwordHashIterations,
  });
  const path = newRequestPath(config.dataDir);
  const request = { name, passwordHash, createdAtMs: Date.now() };
  await replaceFile(path, encodeRequest(path, request, atRest), rights);
  try {
    await waitUntil(() => !isThere(path), REQUEST_LIFETIME_MS);
    if (!(await claimRequest(path))) return await readReply(replyPathOf(path));
  } catch (error) {
    return { outcome: "unknown", reason: (error as Error).message };
  }
  const reason =
    `no node read the request in ${config.dataDir} within ${REQUEST_LIFETIME_MS / 1000} s; ` +
    "the node must be running, with version 0.2.0 or later";
  return { outcome: "refused", reason };
}

/** Root must give the request to the node's user, who could not read it otherwise. */
async function requestRights(dataDirectory: string): Promise<FileRights | null> {
  const path = join(dataDirectory, "identity.json");
  if (!isThere(path)) {
    throw recoveryRefused(
      `${dataDirectory} is not the data directory of a node; run this command on a member's ` +
        "machine, with that node's --config or --data-dir",
    );
  }
  const advice = "run this command as the user that runs the node, or as root";
  const { uid, gid } = await stat(path).catch((error: NodeJS.ErrnoException) => {
    throw recoveryRefused(`${path} cannot be read (${error.code}); ${advice}`);
  });
  const self = process.geteuid?.() ?? uid;
  if (self === uid) return null;
  if (self !== 0) throw recoveryRefused(`${path} belongs to user ${uid}; ${advice}`);
  return { mode: 0o600, uid, gid };
}

/** Null if the data directory is not encrypted. Writes nothing. */
async function openKeys(
  config: NodeConfig,
  warn: (message: string) => void,
): Promise<SealingKeys | null> {
  const at = { fileSystem: new NodeFileSystem(), path: keyringPath(config.dataDir) };
  const file = readKeyringFile(at.fileSystem, at.path);
  if (file === null) return null;
  if (!config.atRestEncryption) {
    throw recoveryRefused(
      `${config.dataDir} is encrypted, so this command needs the node's key-encryption key; ` +
        "pass the node's at-rest settings with --config or --set",
    );
  }
  const { contents } = await OpenKeyring.open(at, file, configuredSource(config, warn));
  return { clusterId: contents.clusterId, keys: () => storageKeys(contents) };
}

async function readReply(path: string): Promise<RecoveryReply> {
  await waitUntil(() => isThere(path), REPLY_TIMEOUT_MS);
  if (!isThere(path)) {
    const reason = `the node read the request but did not reply within ${REPLY_TIMEOUT_MS / 1000} s`;
    return { outcome: "unknown", reason };
  }
  const options = { bytesMax: RECOVERY_FILE_BYTES_MAX, followsLinks: false };
  const { bytes } = await readFileBytes(path, options);
  await unlink(path);
  return decodeReply(path, bytes);
}

async function waitUntil(condition: () => boolean, timeoutMs: number): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!condition() && performance.now() < deadlineMs) await sleep(POLL_INTERVAL_MS);
}
