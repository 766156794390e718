/** The syntax of redis.conf: one directive per line, and `#` at the beginning of a line for a comment. */
import { readWords, type Word } from "../words.ts";
import { fieldOfName, SETTINGS, type Setting } from "../schema.ts";
import type { ConfigFile } from "./read-directives.ts";

export interface Directive {
  /** As written. */
  readonly name: string;
  /** What follows the name. */
  readonly words: readonly Word[];
  /** Counted from 1. */
  readonly line: number;
}

/** A line that can not be read. */
export interface BadLine {
  readonly problem: string;
  readonly line: number;
}

/** What stands in a file, line by line. One that can not be read does not keep the others from being read. */
export function* readLines(content: string): Generator<Directive | BadLine, void> {
  let start = content.startsWith("\uFEFF") ? 1 : 0;
  for (let line = 1; start <= content.length; line++) {
    const lineEnd = content.indexOf("\n", start);
    const end = lineEnd === -1 ? content.length : lineEnd;
    const text = content.slice(start, end);
    start = end + 1;
    if (isComment(text)) continue;
    const read = readWords(text);
    if (!read.ok) yield { problem: read.problem, line };
    else yield { name: read.words[0]?.text ?? "", words: read.words.slice(1), line };
  }
}

/** Nothing but a comment, or nothing at all. */
export function isComment(line: string): boolean {
  return /^\s*(?:#|$)/.test(line);
}

/**
 * The values of a directive without the comment behind them. In Redis a comment has a line of its own, and a `#` within
 * one is an error for most directives; people write it all the same. Null where the `#` could be a part of a secret.
 */
export function withoutComment(
  words: readonly Word[],
  kind: { readonly manyWords: boolean; readonly isSecret: boolean },
): readonly Word[] | null {
  const first = kind.manyWords ? 0 : 1;
  const at = words.findIndex(
    (word, index) => index >= first && !word.isQuoted && word.text.startsWith("#"),
  );
  if (at === -1) return words;
  const mayBeSecret = kind.isSecret && !words[0].isQuoted;
  return mayBeSecret ? null : words.slice(0, at);
}

/**
 * Which files of settings must be kept from others.
 * Of this file and all that it includes, those on disk with a password, its hash, a token or a key.
 */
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
