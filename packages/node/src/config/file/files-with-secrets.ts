/** Which files of settings must be kept from others. */
import { fieldOfName, SETTINGS, type Setting } from "../schema.ts";
import { readLines } from "./conf-file.ts";
import type { ConfigFile } from "./read-directives.ts";

/** Of this file and all that it includes, those on disk with a password, token or key, or with a line about a user. */
export function filesWithSecrets(file: ConfigFile): string[] {
  const hasSecret = [...readLines(file.content)].some(
    (line) => "name" in line && line.words.some(({ text }) => text !== "") && isSecret(line.name),
  );
  const included = [...(file.included?.values() ?? [])].flatMap((each) =>
    each.ok ? each.files.flatMap(filesWithSecrets) : [],
  );
  return hasSecret && file.absolutePath !== undefined ? [file.absolutePath, ...included] : included;
}

function isSecret(name: string): boolean {
  const field = fieldOfName(name);
  if (field === undefined) return name.toLowerCase() === "user";
  return (SETTINGS[field] as Setting<unknown>).secret === true;
}
