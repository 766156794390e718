/** The Snowball stemmers. They are loaded when the first word is stemmed, so a node without TEXT fields pays nothing. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import type { Languages as SnowballLanguages } from "multilingual-stemmer";
import { changeUtf8, isAscii } from "../../engine/search/terms.ts";

/** No language has longer words, and a stemmer's time and memory grow with the length. */
const STEMMED_BYTES_MAX = 128;
/** A cache of this many words per language covers most of a text. It is emptied when it is full. */
const CACHED_WORDS_MAX = 20_000;

/** Takes and returns a lowercase byte string. */
export type Stemmer = (word: string) => string;

interface Bindings {
  readonly Languages: typeof SnowballLanguages;
  readonly Stemmer: new (language: SnowballLanguages) => { stem(word: string): string };
  initSync(options: { module: Uint8Array }): void;
}

let bindings: Bindings | undefined;
const stemmers = new Map<string, Stemmer>();

/** `language` is one of `LANGUAGES`. */
export function stemmerOf(language: string): Stemmer {
  const known = stemmers.get(language);
  if (known !== undefined) return known;
  const { Stemmer, Languages } = (bindings ??= loadBindings());
  const name = language[0].toUpperCase() + language.slice(1);
  const snowball = new Stemmer(Languages[name as keyof typeof Languages]);
  const cache = new Map<string, string>();
  const stemmer: Stemmer = (word) => {
    if (word.length > STEMMED_BYTES_MAX) return word;
    const cached = cache.get(word);
    if (cached !== undefined) return cached;
    const stem =
      (isAscii(word)
        ? Buffer.from(snowball.stem(word)).toString("latin1")
        : changeUtf8(word, (decoded) => snowball.stem(decoded))) || word;
    if (cache.size === CACHED_WORDS_MAX) cache.clear();
    // The word may be a slice of a large text, which the cache must not keep alive.
    const key = Buffer.from(word, "latin1").toString("latin1");
    cache.set(key, stem === word ? key : stem);
    return stem;
  };
  stemmers.set(language, stemmer);
  return stemmer;
}

/** The package's entry point awaits at its top level, but an index needs stems synchronously, so this loads the bindings behind it. */
function loadBindings(): Bindings {
  const entry = import.meta.resolve("multilingual-stemmer");
  const loaded = createRequire(entry)("./browser/index.js") as Bindings;
  loaded.initSync({ module: readFileSync(fileURLToPath(new URL("browser/index_bg.wasm", entry))) });
  return loaded;
}
