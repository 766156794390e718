/**
 * Reading a file that decides who may do what: only when nobody but this user (or root) can have written it. All checks
 * are made on the open file, so that it can not be exchanged between check and use.
 */
import type { Stats } from "node:fs";
import { readFileBytes, TextFileError } from "../../platform/files/index.ts";
import { AccessError } from "./errors.ts";
import { followTrustedLink } from "./trusted-link.ts";

/** Whoever is root can do what they like anyway; files that a container is given are often root's. */
const ROOT = 0;
const GROUP_OR_OTHERS_WRITE = 0o022;
/** A link may be turned between looking and opening, and what it led to be gone: then it leads elsewhere now. */
const TURNS_MAX = 5;

/**
 * The bytes of the file at `path`, or null when there is none.
 * @throws AccessError ACL_FILE_REFUSED: a link that others can turn, a foreign owner, others may write it, no regular file, more than
 * `bytesMax`, or it can not be read
 */
export async function readTrustedFile(path: string, bytesMax: number): Promise<Buffer | null> {
  const check = (stats: Stats): void => {
    const problem = distrust(stats);
    if (problem !== null) throw refused(`${path} cannot be read: ${problem}`);
  };
  for (let turns = 0; ; turns++) {
    const end = await followTrustedLink(path);
    if ("problem" in end)
      throw refused(`${path} cannot be read: it is a symbolic link ${end.problem}`);
    try {
      const options = { bytesMax, name: path, followsLinks: false, check };
      return (await readFileBytes(end.path, options)).bytes;
    } catch (error) {
      if (!(error instanceof TextFileError)) throw error;
      if (end.isLink && turns < TURNS_MAX) continue;
      if (error.code !== "missing") throw refused(error.message, error);
      if (!end.isLink) return null;
      const where = `${end.path}, which does not exist`;
      throw refused(`${path} cannot be read: it is a symbolic link to ${where}`, error);
    }
  }
}

/** Why what an open file says of itself does not do, or null. */
function distrust(stats: Stats): string | null {
  const self = process.geteuid?.();
  if (self !== undefined && stats.uid !== self && stats.uid !== ROOT) {
    return `it belongs to user ${stats.uid}, not to the one this node runs as (${self}); change its owner`;
  }
  return (stats.mode & GROUP_OR_OTHERS_WRITE) === 0
    ? null
    : "its group or others may write it; remove that permission (chmod go-w)";
}

function refused(message: string, cause?: unknown): AccessError {
  return new AccessError("ACL_FILE_REFUSED", message, { cause });
}
