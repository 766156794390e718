/**
 * Replaces a node's files with the recovered ones. The swap happens inside the data directory, because that may be a
 * mount point, which cannot be renamed.
 *
 *   recovered/             the new files, complete once identity.json exists
 *   before-recovery-<n>/   the old files; nothing is deleted
 *
 * After a crash at any step, the node refuses to start and the next `finishSwap` completes the swap.
 */
import { rmSync } from "node:fs";
import { isSealed, type FileSystem } from "@ferrite/storage";
import { recoveredDirectory } from "../startup/identity/identity.ts";

/** `identity.json` moves last, because its presence in `recovered/` marks the swap as unfinished. */
const PARTS = [
  "log",
  "snapshots",
  "cold",
  "votes",
  "repair",
  "corrupt-segment",
  "scrub-position",
  "apply-progress.json",
  "skipped-commands.json",
  "at-rest.json",
  "genesis.json",
  "identity.json",
];
/** These stay unless they are encrypted. */
const SEALED_PARTS = ["acl.conf", "applied-config.json"];
/** Enough to hold the magic bytes of an encrypted ("sealed") file. */
const HEAD_BYTES = 64;

/** Removes the files of an incomplete earlier attempt. */
export function clearUnfinished(dataDirectory: string): void {
  rmSync(recoveredDirectory(dataDirectory), { recursive: true, force: true });
}

/** Returns the directory that holds the old files. */
export function finishSwap(fileSystem: FileSystem, dataDirectory: string): string {
  const from = recoveredDirectory(dataDirectory);
  const aside = previousFilesDirectory(fileSystem, dataDirectory);
  fileSystem.makeDirectory(aside);
  // If the old node had no segments, a repeated swap would otherwise take the new ones for old and move them aside.
  if (fileSystem.exists(`${from}/cold`) && !fileSystem.exists(`${dataDirectory}/cold`)) {
    fileSystem.makeDirectory(`${aside}/cold`);
    fileSystem.syncDirectory(aside);
  }
  for (const name of [...PARTS.slice(0, -1), ...SEALED_PARTS, ...PARTS.slice(-1)]) {
    const [fresh, current] = [`${from}/${name}`, `${dataDirectory}/${name}`];
    const isOld = fileSystem.exists(current) && !fileSystem.exists(`${aside}/${name}`);
    // A file that is encrypted with the old node's keys would be unreadable, so it is moved.
    const stays = SEALED_PARTS.includes(name) && !isSealedFile(fileSystem, current);
    if (isOld && !stays) fileSystem.rename(current, `${aside}/${name}`);
    if (fileSystem.exists(fresh)) fileSystem.rename(fresh, current);
    for (const each of [aside, from, dataDirectory]) fileSystem.syncDirectory(each);
  }
  clearUnfinished(dataDirectory);
  fileSystem.syncDirectory(dataDirectory);
  return aside;
}

/**
 * Reuses the newest directory of an interrupted swap: one that lacks the old identity, or whose new identity is not
 * installed yet.
 */
function previousFilesDirectory(fileSystem: FileSystem, dataDirectory: string): string {
  const pathOf = (number: number): string => `${dataDirectory}/before-recovery-${number}`;
  let number = 1;
  while (fileSystem.exists(`${pathOf(number)}/identity.json`)) number++;
  const isAllAside = number > 1 && !fileSystem.exists(`${dataDirectory}/identity.json`);
  return pathOf(isAllAside ? number - 1 : number);
}

function isSealedFile(fileSystem: FileSystem, path: string): boolean {
  if (!fileSystem.exists(path)) return false;
  const handle = fileSystem.open(path, "read");
  try {
    const bytes = new Uint8Array(HEAD_BYTES);
    handle.read(bytes, 0);
    return isSealed(bytes);
  } finally {
    handle.close();
  }
}
