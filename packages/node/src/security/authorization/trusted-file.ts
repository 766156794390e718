/**
 * Reads a file that grants permissions, provided that only the process's user or root can have written it. Owner and mode are
 * checked on the open file, so that it cannot be replaced between check and use.
 */
import type { Stats } from "node:fs";
import { readFileBytes, TextFileError } from "../../platform/files/index.ts";
import { AccessError } from "./errors.ts";
import { followTrustedLink } from "./trusted-link.ts";

/** Root is trusted because it can do anything anyway, and often owns the files mounted into a container. */
const ROOT = 0;
const GROUP_OR_OTHERS_WRITE = 0o022;
/** Limits retries. A link may be retargeted, and its old target deleted, between resolving and opening it. */
const TURNS_MAX = 5;

/**
 * The bytes of the file at `path`, or null when there is none.
 * @throws AccessError ACL_FILE_REFUSED if other users can retarget the link, or if the file has another owner, is writable by others,
 * is not a regular file, exceeds `bytesMax` or is unreadable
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

/** Returns the reason why the file's owner or mode is unsafe, or null. */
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
