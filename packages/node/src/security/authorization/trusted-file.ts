/**
 * Reads a file that grants permissions, provided that only the process's user or root can have written it. Owner and mode are
 * checked on the open file, so that it cannot be replaced between check and use.
 */
import type { Stats } from "node:fs";
import { readFileBytes, TextFileError } from "../../platform/files/index.ts";
import { AccessError } from "./errors.ts";
import { access, constants, lstat, readlink } from "node:fs/promises";
import { dirname, join, parse, resolve, sep } from "node:path";

/*
 * Resolves a symbolic link, provided that only the process's user or root can have created it or can retarget it. Kubernetes mounts
 * Secrets and ConfigMaps as such links, and replaces all files of a directory by retargeting one link:
 *
 *   /etc/ferrite/users.acl -> ..data/users.acl,  ..data -> ..2026_01_01
 */

/** The maximum number of links followed for one path. */
export const TRUSTED_LINKS_MAX = 32;

/** Root is trusted because it can do anything anyway, and often owns the files mounted into a container. */
const ROOT = 0;
const GROUP_OR_OTHERS_WRITE = 0o022;
/** In a sticky directory, other users cannot replace an entry that they do not own. */
const STICKY = 0o1000;

export type LinkEnd =
  /** `isLink` means that the original path was a link and `path` is its target. */
  | { readonly path: string; readonly isLink: boolean }
  /** `problem` completes the sentence "it is a symbolic link ...". */
  | { readonly problem: string };

/**
 * Links in the parent directories of `path` are left to the operating system, as for any file. If the last component is a link,
 * every link from there on is checked. The caller detects a missing target when it opens the file.
 */
export async function followTrustedLink(path: string): Promise<LinkEnd> {
  // `readlink` fails for a path that is not a symbolic link.
  const first = await readlink(path).catch(() => null);
  if (first === null) return { path, isLink: false };
  let place = dirname(path);
  let rest = [path.slice(path.lastIndexOf(sep) + 1)];
  for (let links = 0; rest.length > 0;) {
    const [name = "", ...others] = rest;
    const entry = join(place, name);
    const target = await readlink(entry).catch(() => null);
    if (target === null) {
      place = entry;
      rest = others;
      continue;
    }
    if (++links > TRUSTED_LINKS_MAX) {
      return { problem: `that leads through more than ${TRUSTED_LINKS_MAX} others` };
    }
    const problem = await distrustLink(entry);
    if (problem === "gone") return { path: entry, isLink: true };
    if (problem !== null) return { problem };
    const aim = resolve(place, target);
    place = parse(aim).root;
    rest = [...aim.slice(place.length).split(sep), ...others].filter((part) => part !== "");
  }
  return { path: place, isLink: true };
}

/** Describes how another user could have created or could retarget this link. Returns "gone" if the link has just disappeared. */
async function distrustLink(link: string): Promise<string | null> {
  const directory = dirname(link);
  const found = await Promise.all([lstat(link), lstat(directory)]).catch(() => null);
  if (found === null) return "gone";
  const [own, above] = found;
  if (!isTrustedOwner(own)) return `that user ${own.uid} has made (${link})`;
  if (await isReadOnly(directory)) return null;
  if (!isTrustedOwner(above)) return `that user ${above.uid} can redirect: ${directory} is theirs`;
  const isOpen = (above.mode & GROUP_OR_OTHERS_WRITE) !== 0 && (above.mode & STICKY) === 0;
  return isOpen ? `that others can redirect: they may write to ${directory}` : null;
}

function isTrustedOwner({ uid }: Stats): boolean {
  const self = process.geteuid?.();
  return self === undefined || uid === self || uid === ROOT;
}

/** The kubelet's directories may be world-writable, but are safe because they are mounted read-only. */
async function isReadOnly(directory: string): Promise<boolean> {
  try {
    await access(directory, constants.W_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EROFS";
  }
}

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
  if (!isTrustedOwner(stats)) {
    return `it belongs to user ${stats.uid}, not to the one this node runs as (${process.geteuid?.()}); change its owner`;
  }
  return (stats.mode & GROUP_OR_OTHERS_WRITE) === 0
    ? null
    : "its group or others may write it; remove that permission (chmod go-w)";
}

function refused(message: string, cause?: unknown): AccessError {
  return new AccessError("ACL_FILE_REFUSED", message, { cause });
}
