/** Creates canaries (unique secrets), and searches for leaks of them in several encodings. */
import { createHash, randomBytes } from "node:crypto";
import { join } from "node:path";
import { filesBelow } from "../../../e2e/harness/files-below.ts";

interface Needle {
  readonly name: string;
  readonly form: string;
  readonly bytes: Buffer;
}

export class Canaries {
  readonly #needles: Needle[] = [];

  /** Creates a password. Its unsalted SHA-256 also counts as a leak. */
  password(name: string): string {
    const password = this.secret(name);
    const digest = createHash("sha256").update(password).digest();
    this.#add(name, "SHA-256 in hex", digest.toString("hex"));
    this.#add(name, "SHA-256 in upper case", digest.toString("hex").toUpperCase());
    this.#add(name, "SHA-256 in base64", digest.toString("base64"));
    this.#add(name, "SHA-256", digest);
    return password;
  }

  /** Creates a secret whose hash may appear. */
  secret(name: string): string {
    const secret = `canary-${name}-${randomBytes(9).toString("hex")}`;
    this.#add(name, "plain", secret);
    this.#add(name, "UTF-16", Buffer.from(secret, "utf16le"));
    this.#add(name, "hex", Buffer.from(secret).toString("hex"));
    this.#add(name, "base64", Buffer.from(secret).toString("base64").replace(/.?=*$/, ""));
    return secret;
  }

  /** Adds a harmless text, to show that the search works. */
  bait(text: string): void {
    this.#add("bait", "plain", text);
  }

  /** Returns the canaries found in these bytes, labelled with `where`. */
  in(bytes: Uint8Array | string, where: string): string[] {
    const haystack =
      typeof bytes === "string"
        ? Buffer.from(bytes)
        : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    return this.#needles
      .filter(({ bytes: needle }) => haystack.includes(needle))
      .map(({ name, form }) => `${name} (${form}) in ${where}`);
  }

  /** Searches every file below a directory, without following symbolic links. */
  below(directory: string, isLookedAt: (path: string) => boolean = () => true): string[] {
    return [...filesBelow(directory)]
      .map(([path, bytes]) => [join(directory, path), bytes] as const)
      .filter(([path]) => isLookedAt(path))
      .flatMap(([path, bytes]) => this.in(bytes, path));
  }

  #add(name: string, form: string, bytes: string | Buffer): void {
    this.#needles.push({ name, form, bytes: Buffer.from(bytes) });
  }
}
