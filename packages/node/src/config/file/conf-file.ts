/** The syntax of redis.conf: one directive per line, and `#` at the beginning of a line for a comment. */
import { readWords, type Word } from "../words.ts";
import { fieldOfName, SETTINGS, type Setting } from "../schema.ts";

export interface ConfigFile {
  /** The name used in errors. */
  readonly path: string;
  readonly content: string;
  /** Set if the file was read from disk. */
  readonly absolutePath?: string;
  /** The result of each `include`, by line number. */
  readonly included?: ReadonlyMap<number, Included>;
}

export type Included =
  | { readonly ok: true; readonly files: readonly ConfigFile[] }
  | { readonly ok: false; readonly problem: string };

export interface Directive {
  /** In its original letter case. */
  readonly name: string;
  /** The words after the name. */
  readonly words: readonly Word[];
  /** Counted from 1. */
  readonly line: number;
}

/** A line with a syntax error. */
export interface BadLine {
  readonly problem: string;
  readonly line: number;
}

/** Parses a file line by line, and continues after syntax errors. */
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

/** Also true for a blank line. */
export function isComment(line: string): boolean {
  return /^\s*(?:#|$)/.test(line);
}

/**
 * Strips a trailing comment, which Redis does not allow but people write anyway. Returns null if the `#` could be part
 * of a secret.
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

/** The paths of this file and its includes that contain a password, password hash, token or key. */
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
  // `cluster-token` only separates clusters and admits no node without a certificate. Deployments often set it to their
  // name.
  if (field === undefined || field === "clusterToken") return false;
  const { secret } = SETTINGS[field] as Setting<unknown>;
  return secret === true && words.some(({ text }) => text !== "");
}
