/**
 * Where a symbolic link leads, followed only when nobody but this user (or root) can have made it or can turn it. Kubernetes
 * mounts Secrets and ConfigMaps as such links, and exchanges all files of a folder by turning one of them:
 *
 *   /etc/ferrite/users.acl -> ..data/users.acl,  ..data -> ..2026_01_01
 */
import type { Stats } from "node:fs";
import { access, constants, lstat, readlink } from "node:fs/promises";
import { dirname, join, parse, resolve, sep } from "node:path";

/** Links that are followed from a path to its file. */
export const TRUSTED_LINKS_MAX = 32;

const ROOT = 0;
const GROUP_OR_OTHERS_WRITE = 0o022;
/** In such a directory only the owner of a name can exchange it. */
const STICKY = 0o1000;

export type LinkEnd =
  /** `isLink`: the path is a link itself, and this is where it leads. */
  | { readonly path: string; readonly isLink: boolean }
  /** Behind "it is a symbolic link". */
  | { readonly problem: string };

/**
 * Links among the directories above `path` are the system's own business, as for every file; from a link at its end on, each
 * one is looked at. What is not there is left for the reader to find out.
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

/** Null: no link, or nothing that can be looked at. */
async function linkTarget(path: string): Promise<string | null> {
  try {
    return await readlink(path);
  } catch {
    return null;
  }
}

/** Who else could have made this link, or could turn it; "gone" when it was turned just now. */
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

/** The kubelet's folders may be open to everybody, and are mounted so that nobody here writes to them. */
async function isReadOnly(directory: string): Promise<boolean> {
  try {
    await access(directory, constants.W_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EROFS";
  }
}
