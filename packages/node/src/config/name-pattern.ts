/** Glob patterns over the names of settings, as CONFIG GET takes them. */
import { Glob } from "@ferrite/acl";

/** Whether the text is a pattern and not a plain name. Redis looks for the same four characters. */
export function isNamePattern(text: string): boolean {
  return /[*?[\]]/.test(text);
}

/** The returned function ignores case. */
export function nameMatcher(pattern: string): (name: string) => boolean {
  const glob = new Glob(Buffer.from(pattern.toLowerCase()), { bytesMax: Infinity });
  return (name) => {
    const bytes = Buffer.from(name.toLowerCase());
    return glob.matches(bytes, 0, bytes.length);
  };
}
