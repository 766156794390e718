/**
 * Resolves a symbolic link, provided that only the process's user or root can have created it or can retarget it. Kubernetes mounts
 * Secrets and ConfigMaps as such links, and replaces all files of a directory by retargeting one link:
 *
 *   /etc/ferrite/users.acl -> ..data/users.acl,  ..data -> ..2026_01_01
 */
import type { Stats } from "node:fs";
import { access, constants, lstat, readlink } from "node:fs/promises";
import { dirname, join, parse, resolve, sep } from "node:path";

/** The maximum number of links followed for one path. */
export const TRUSTED_LINKS_MAX = 32;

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
  const first = await linkTarget(path);
  if (first === null) return { path, isLink: false };
  let place = dirname(path);
  let rest = [path.slice(path.lastIndexOf(sep) + 1)];
  for (let links = 0; rest.length > 0;) {
    const [name = "", ...others] = rest;
    const entry = join(place, name);
    const target = await linkTarget(entry);
    if (target === null) {
      place = entry;
      rest = others;
      continue;
    }
    if (++links > TRUSTED_LINKS_MAX) {
      return { problem: `that leads through more than ${TRUSTED_LINKS_MAX} others` };
    }
    const problem = await distrust(entry);
    if (problem === "gone") return { path: entry, isLink: true };
    if (problem !== null) return { problem };
    const aim = resolve(place, target);
    place = parse(aim).root;
    rest = [...aim.slice(place.length).split(sep), ...others].filter((part) => part !== "");
  }
  return { path: place, isLink: true };
}

/** Returns null if the path is not a link or cannot be read. */
async function linkTarget(path: string): Promise<string | null> {
  try {
    return await readlink(path);
  } catch {
    return null;
  }
}

/** Describes how another user could have created or could retarget this link. Returns "gone" if the link has just disappeared. */
async function distrust(link: string): Promise<string | null> {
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
