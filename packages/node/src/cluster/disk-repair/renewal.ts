/**
 * Gives a node a new ID when its vote is unreadable or its disk is an older copy, because it could otherwise vote twice in one term. The new ID has made no
 * promises. The node joins as a learner under its old name, catches up, and replaces its old ID in one membership change.
 *
 * A marker file, written first and removed last, makes this crash-safe. Nothing is deleted: the log, snapshots, votes and files encrypted
 * for the old ID are renamed. Plain files of cold values stay, because they are valid under any ID.
 */
import {
  isSealed,
  quarantineAll,
  writeFileDurably,
  type FileSystem,
  type RepairPaths,
} from "@ferrite/storage";
import type { Logger } from "pino";
import { RepairError } from "./errors.ts";
import { keyringPath } from "../../security/encryption-at-rest/keyring.ts";

/** Enough to cover the magic bytes of an encrypted ("sealed") file. */
const HEAD_BYTES = 64;

/** The node's current ID and its former ones, oldest first. */
export interface RenewedIdentity {
  readonly identity: { readonly id: string };
  readonly formerIds: readonly string[];
}

export interface RenewalPaths extends RepairPaths {
  readonly dataDirectory: string;
  /** The ACL file, which may be sealed for the old ID. Null if it is a symbolic link, which no node writes. */
  readonly aclFile: string | null;
}

function markerPath(dataDirectory: string): string {
  return `${dataDirectory}/renewal`;
}

/** Commits the node to a new ID, even if it crashes afterwards. */
export function beginRenewal(fileSystem: FileSystem, dataDirectory: string, why: string): void {
  writeFileDurably(fileSystem, markerPath(dataDirectory), Buffer.from(`${why}\n`));
}

/** Returns the error with which a node stops when it finds that its disk is an older copy. */
export function renewOlderCopy(
  fileSystem: FileSystem,
  config: { readonly dataDir: string; readonly repairDamagedDisk: boolean },
  evidence: string,
): RepairError {
  const text = `${config.dataDir} is an older copy that may lack votes and acknowledged writes: ${evidence}`;
  if (!config.repairDamagedDisk) {
    const advice = "Put the newest copy back, or start with an empty data directory";
    return new RepairError("OLDER_COPY_KEPT", `${text}. ${advice}`);
  }
  beginRenewal(fileSystem, config.dataDir, text);
  return new RepairError(
    "OLDER_COPY",
    `${text}. The node restarts and copies the data from the other members. If they have no quorum without it, run ` +
      "`ferrite recover --from-survivor` on the member with the newest disk",
  );
}

/** Must be called at every start, before the identity is read. Returns the new identity, or null if no renewal was pending. */
export function finishRenewal(
  fileSystem: FileSystem,
  places: RenewalPaths,
  node: { readonly renew: () => RenewedIdentity; readonly logger: Logger },
): RenewedIdentity | null {
  const { dataDirectory } = places;
  const marker = markerPath(dataDirectory);
  if (!fileSystem.exists(marker)) return null;
  const keyring = keyringPath(dataDirectory);
  const otherFiles = [keyring, places.aclFile, `${dataDirectory}/applied-config.json`]
    .filter((path) => path !== null)
    .filter((path) => isBoundToId(fileSystem, path, keyring));
  quarantineAll(fileSystem, places, otherFiles);
  const renewed = node.renew();
  fileSystem.remove(marker);
  fileSystem.syncDirectory(dataDirectory);
  node.logger.error(
    { id: renewed.identity.id, formerId: renewed.formerIds.at(-1) },
    "this node rejoins its cluster with a new node ID because its disk lacks its latest vote. " +
      "The former files were renamed",
  );
  return renewed;
}

/** An operator's plaintext file does not depend on the old ID, and stays in use. */
function isBoundToId(fileSystem: FileSystem, path: string, keyring: string): boolean {
  if (!fileSystem.exists(path)) return false;
  if (path === keyring) return true;
  const handle = fileSystem.open(path, "read");
  try {
    const bytes = new Uint8Array(HEAD_BYTES);
    handle.read(bytes, 0);
    return isSealed(bytes);
  } finally {
    handle.close();
  }
}
