/** Turns the directives of a file into setting values. As in Redis, an included file is processed at its `include` line. */
import type { Given } from "../given.ts";
import { fieldOfName, SETTINGS, type Setting, type SettingField } from "../schema.ts";
import { readLines, withoutComment, type ConfigFile, type Directive } from "./conf-file.ts";
import { joinWords, type Word } from "../words.ts";

export function readFile(file: ConfigFile, given: Given): void {
  if (file.content.trim() === "") {
    given.warnings.push(`${file.path}: the configuration file is empty`);
  }
  for (const line of readLines(file.content)) {
    if ("problem" in line) given.refuse(`${file.path}:${line.line}`, line.problem);
    else new DirectiveReader(file, line, given).read();
  }
}

/** Quotes the words that contain spaces again, unless the list is one quoted word with its own quotes inside. */
function listText(words: readonly string[]): string {
  const [first = ""] = words;
  return words.length === 1 && /["']/.test(first) ? first : joinWords(words);
}

/** Typographic quotes and invisible characters, which usually come from copy and paste. */
const TYPOGRAPHIC_QUOTE = /^[\u2018-\u201f\u00ab\u00bb]/;
const INVISIBLE = /[\u00a0\u00ad\u2000-\u200f\u2028-\u202f\u205f-\u206f\u3000\ufeff]/;

class DirectiveReader {
  readonly #file: ConfigFile;
  readonly #directive: Directive;
  readonly #given: Given;
  readonly #source: string;

  constructor(file: ConfigFile, directive: Directive, given: Given) {
    this.#file = file;
    this.#directive = directive;
    this.#given = given;
    this.#source = `${file.path}:${directive.line}`;
  }

  read(): void {
    const { name, words } = this.#directive;
    if (!this.#isTyped(words)) return;
    const field = fieldOfName(name);
    if (field !== undefined) {
      this.#readSetting(field, words);
      return;
    }
    switch (name.toLowerCase()) {
      case "include":
        return this.#include();
      case "user":
        return this.#readUser(words);
      case "rename-command":
        return this.#readRenamed(words);
      default: {
        const texts = (withoutComment(words, { manyWords: false, isSecret: false }) ?? []).map(
          ({ text }) => text,
        );
        const source = this.#source;
        this.#given.takeUnknown({ name, words: texts, source, noun: "directive" });
      }
    }
  }

  #isTyped(words: readonly Word[]): boolean {
    for (const { text, isQuoted } of words) {
      if (isQuoted) continue;
      if (TYPOGRAPHIC_QUOTE.test(text)) {
        this.#refuse("the line uses typographic quotation marks; only \" and ' are recognized");
        return false;
      }
      const [hidden] = INVISIBLE.exec(text) ?? [];
      if (hidden === undefined) continue;
      const code = hidden.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0");
      const fix = "retype the line, or put the value in quotes";
      this.#refuse(`contains an invisible character (U+${code}); ${fix}`);
      return false;
    }
    return true;
  }

  #readSetting(field: SettingField, written: readonly Word[]): void {
    const { name, secret, kind } = SETTINGS[field] as Setting<unknown>;
    const { manyWords = false } = kind;
    const words = withoutComment(written, { manyWords, isSecret: secret === true });
    if (words === null) {
      const fix = "move the comment to its own line, or put the secret in quotes";
      this.#refuse(`${name}: the # could be part of the secret; ${fix}`, name);
      return;
    }
    if (words.length === 0 || (words.length > 1 && !manyWords)) {
      const expected = manyWords ? "at least one value" : "one value";
      this.#refuse(`${name}: takes ${expected}, got ${words.length}`, name);
      return;
    }
    const texts = words.map(({ text }) => text);
    const text = kind.quotesWords === true ? listText(texts) : texts.join(" ");
    this.#warnOfLoss(field, text);
    const hasComment = words.length < written.length;
    this.#given.take(field, { text, source: this.#source, origin: "file", hasComment });
  }

  /** The last line wins, as in Redis. That would surprise a user who has split a list over two lines of one file. */
  #warnOfLoss(field: SettingField, text: string): void {
    const { name, kind } = SETTINGS[field] as Setting<unknown>;
    const before = this.#given.of(field);
    if (before === undefined || before.text === text || !kind.manyWords || kind.addsUp === true) {
      return;
    }
    if (before.source.slice(0, before.source.lastIndexOf(":")) !== this.#file.path) return;
    const { warnings } = this.#given;
    warnings.push(
      `${this.#source}: ${name} replaces the value from ${before.source} instead of adding to ` +
        "it",
    );
  }

  #include(): void {
    const { line, words } = this.#directive;
    if (words.length !== 1) return this.#refuse(`include: takes one path, got ${words.length}`);
    const included = this.#file.included?.get(line);
    if (included === undefined)
      return this.#refuse("include: can only be used in a configuration file");
    if (!included.ok) return this.#refuse(`include: ${included.problem}`);
    for (const file of included.files) readFile(file, this.#given);
  }

  #readUser(words: readonly Word[]): void {
    const [name, ...rules] = words.map(({ text }) => text);
    if (name === undefined) return this.#refuse("user: takes a name and its rules");
    this.#given.users.push({ name, rules, source: this.#source });
  }

  #readRenamed(written: readonly Word[]): void {
    const comment = written.findIndex(
      (word, index) => index >= 2 && !word.isQuoted && word.text.startsWith("#"),
    );
    const words = comment === -1 ? written : written.slice(0, comment);
    const [from, to] = words.map(({ text }) => text);
    if (words.length !== 2 || from === undefined || to === undefined) {
      return this.#refuse('rename-command: takes a command and its new name, or "" for none');
    }
    this.#given.renamedCommands.push({ from, to, source: this.#source });
  }

  #refuse(text: string, setting: string | null = null): void {
    this.#given.refuse(this.#source, text, setting);
  }
}
