/** Which files of settings must be kept from others. */
import { fieldOfName, SETTINGS, type Setting } from "../schema.ts";
import { readLines, type Directive } from "./conf-file.ts";
import type { ConfigFile } from "./read-directives.ts";

/** Of this file and all that it includes, those on disk with a password, its hash, a token or a key. */
export function filesWithSecrets(file: ConfigFile): string[] {
  const hasSecret = [...readLines(file.content)].some((line) => "name" in line && isSecret(line));
  const included = [...(file.included?.values() ?? [])].flatMap((each) =>
    each.ok ? each.files.flatMap(filesWithSecrets) : [],
  );
  return hasSecret && file.absolutePath !== undefined ? [file.absolutePath, ...included] : included;
}

function isSecret({ name, words }: Directive): boolean {
  if (name.toLowerCase() === "user") return words.some(({ text }) => /^[>#]./.test(text));
  const field = fieldOfName(name);
  // That one keeps clusters apart, and lets nobody in who has no certificate: deployments take their name for it.
  if (field === undefined || field === "clusterToken") return false;
  const { secret } = SETTINGS[field] as Setting<unknown>;
  return secret === true && words.some(({ text }) => text !== "");
}
