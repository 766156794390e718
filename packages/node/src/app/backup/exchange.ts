/**
 * Puts a recovered node into the place of the one from which it was made, inside of its data directory, which may be a volume
 * of its own and can not be renamed.
 *
 *   recovered/             the new one, complete once it has an identity.json
 *   before-recovery-<n>/   what was there before; nothing is deleted
 *
 * A crash anywhere leaves a directory on which no node starts, and which the next `finishExchange` finishes.
 */
import { rmSync } from "node:fs";
import { isSealed, type FileSystem } from "@ferrite/storage";
import { recoveredDirectory } from "../startup/identity/half-recovered.ts";

/** The new identity comes last: it is what says that the new one is complete. */
const PARTS = [
  "log",
  "snapshots",
  "votes",
  "repair",
  "apply-progress.json",
  "skipped-commands.json",
  "at-rest.json",
  "genesis.json",
  "identity.json",
];
/** More than the magic of a sealed file. */
const HEAD_BYTES = 64;

/** What an earlier try has left, if it was not complete. */
export function clearUnfinished(dataDirectory: string): void {
  rmSync(recoveredDirectory(dataDirectory), { recursive: true, force: true });
}

/** Returns the folder in which the old files are. */
export function finishExchange(fileSystem: FileSystem, dataDirectory: string): string {
  const from = recoveredDirectory(dataDirectory);
  const aside = asideDirectory(fileSystem, dataDirectory);
  fileSystem.makeDirectory(aside);
  for (const name of [...PARTS.slice(0, -1), "acl.conf", ...PARTS.slice(-1)]) {
    const [fresh, current] = [`${from}/${name}`, `${dataDirectory}/${name}`];
    const isOld = fileSystem.exists(current) && !fileSystem.exists(`${aside}/${name}`);
    // The file of a person stays; one that the old node has encrypted nobody can read any more.
    const stays = name === "acl.conf" && !isSealedFile(fileSystem, current);
    if (isOld && !stays) fileSystem.rename(current, `${aside}/${name}`);
    if (fileSystem.exists(fresh)) fileSystem.rename(fresh, current);
    for (const each of [aside, from, dataDirectory]) fileSystem.syncDirectory(each);
  }
  clearUnfinished(dataDirectory);
  fileSystem.syncDirectory(dataDirectory);
  return aside;
}

/** The newest one goes on as long as the identity of before is not in it, or the new one not in its place. */
function asideDirectory(fileSystem: FileSystem, dataDirectory: string): string {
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
