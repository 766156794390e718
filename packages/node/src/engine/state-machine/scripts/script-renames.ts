/**
 * `rename-command` for the commands that a script calls. Nodes may be configured differently, so the renames of the client's node travel
 * in the record, as the text `flushall= config=0123456789abcdef`. It has only a digest of each new name, which operators treat as a secret.
 */
import type { Sha1 } from "../../commands/digest.ts";

const DIGEST_DIGITS = 16;
/** The most names whose translation is cached, and the length of the longest. */
const CACHED_NAMES_MAX = 256;
const CACHED_NAME_BYTES_MAX = 64;

function digestOf(name: string, sha1: Sha1): string {
  return sha1(Buffer.from(name, "latin1")).toString("hex").slice(0, DIGEST_DIGITS);
}

/** `newNames` maps original names to lower-case new ones. An empty name disables the command. */
export function encodeRenames(newNames: ReadonlyMap<string, string>, sha1: Sha1): string {
  return [...newNames]
    .map(([own, shown]) => `${own}=${shown === "" ? "" : digestOf(shown, sha1)}`)
    .join(" ");
}

export class ScriptRenames {
  readonly text: string;
  readonly #sha1: Sha1;
  readonly #hidden: Set<string> = new Set();
  readonly #byDigest: Map<string, string> = new Map();
  readonly #cache: Map<string, string> = new Map();

  constructor(text: string, sha1: Sha1) {
    this.text = text;
    this.#sha1 = sha1;
    for (const [own, digest] of text.split(" ").map((pair) => pair.split("="))) {
      this.#hidden.add(own);
      this.#byDigest.set(digest, own);
    }
  }

  /** The name under which the command table has the command. It is empty, and so unknown, for a name that was taken away. */
  ownName(name: string): string {
    const cached = this.#cache.get(name);
    if (cached !== undefined) return cached;
    const lower = name.toLowerCase();
    const renamed = this.#byDigest.get(digestOf(lower, this.#sha1));
    const own = renamed ?? (this.#hidden.has(lower) ? "" : name);
    if (this.#cache.size === CACHED_NAMES_MAX) this.#cache.clear();
    if (name.length <= CACHED_NAME_BYTES_MAX) this.#cache.set(name, own);
    return own;
  }
}
