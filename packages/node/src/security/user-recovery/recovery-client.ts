/** The command's side of `ferrite user recover`: it leaves a request in the data directory and waits for the reply. */
import { randomBytes } from "node:crypto";
import { hashPassword } from "@ferrite/acl";
import { NodeFileSystem } from "@ferrite/storage";
import type { NodeConfig } from "../../config/node-config.ts";
import type { SealingKeys } from "../authorization/file-sealing.ts";
import { requestRefused, sendRequest } from "../authorization/operator-requests.ts";
import { configuredSource } from "../encryption-at-rest/configured-source.ts";
import {
  keyringPath,
  OpenKeyring,
  readKeyringFile,
  storageKeys,
} from "../encryption-at-rest/keyring.ts";
import {
  decodeReply,
  encodeRequest,
  RECOVERY_CHANNEL,
  type RecoveryReply,
} from "./recovery-files.ts";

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
  const encode = async (path: string): Promise<Uint8Array> => {
    const atRest = await openKeys(config, warn);
    const passwordHash = await hashPassword(Buffer.from(password), {
      salt: randomBytes(SALT_BYTES),
      iterations: config.passwordHashIterations,
    });
    return encodeRequest(path, { name, passwordHash, createdAtMs: Date.now() }, atRest);
  };
  const sent = await sendRequest(config.dataDir, RECOVERY_CHANNEL, { encode, decode: decodeReply });
  return sent.outcome === "replied" ? sent.reply : sent;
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
    throw requestRefused(
      `${config.dataDir} is encrypted, so this command needs the node's key-encryption key; ` +
        "pass the node's at-rest settings with --config or --set",
    );
  }
  const { contents } = await OpenKeyring.open(at, file, configuredSource(config, warn));
  return { clusterId: contents.clusterId, keys: () => storageKeys(contents) };
}
