/** Paths with wildcards, as `include /etc/ferrite.d/*.conf` has them: those of glob(3), which Redis asks. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { Glob } from "@ferrite/acl";

export function hasWildcards(path: string): boolean {
  return /[*?[]/.test(path);
}

/** The files that an absolute pattern names, by the order of their names. What can not be looked into has none. */
export function expandPattern(pattern: string): readonly string[] {
  const segments = pattern.split("/").filter((segment) => segment !== "");
  let paths: readonly string[] = ["/"];
  for (const segment of segments) {
    paths = hasWildcards(segment)
      ? paths.flatMap((path) => matchingNames(path, segment).map((name) => join(path, name)))
      : paths.map((path) => join(path, segment));
  }
  return paths.filter(isFile);
}

function matchingNames(directory: string, segment: string): readonly string[] {
  // glob(3) negates a set with `!`, Redis' own patterns with `^`.
  const pattern = new Glob(Buffer.from(segment.replaceAll("[!", "[^"), "utf8"));
  const isMatch = (name: string): boolean => {
    const bytes = Buffer.from(name, "utf8");
    return pattern.matches(bytes, 0, bytes.length);
  };
  try {
    return readdirSync(directory)
      .filter((name) => (segment.startsWith(".") || !name.startsWith(".")) && isMatch(name))
      .toSorted((one, other) => (one < other ? -1 : 1));
  } catch {
    return [];
  }
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() ?? false;
}
