/** The clients in MONITOR mode. Without any, a command costs only a check of `count`. */
import type { ClientView } from "../../security/client/client-view.ts";
import { Argv } from "../../engine/resp/argv.ts";
import { escapeBytes } from "@ferrite/acl";

const WORD = "EXEC";
const SMALL = 0x20;

/**
 * Encodes the letter case of EXEC with one bit per letter. Monitors see the command after the transaction has run, when the request's bytes
 * are gone.
 */
export function execSpelling({ buffer, starts }: Argv): number {
  let spelling = 0;
  for (let at = 0; at < WORD.length; at++) {
    if ((buffer[starts[0] + at] & SMALL) !== 0) spelling |= 1 << at;
  }
  return spelling;
}

/** Rebuilds the request from its spelling. */
export function execRequest(spelling: number): Argv {
  const argv = new Argv();
  const word = Buffer.from(WORD);
  for (let at = 0; at < WORD.length; at++) if ((spelling & (1 << at)) !== 0) word[at] |= SMALL;
  argv.reset(word);
  argv.push(0, WORD.length);
  return argv;
}

const PLAIN = /^[ !#-[\]-~]*$/;
const NEEDS_ESCAPE = /[^ !#-[\]-~]/g;
const ESCAPES: Readonly<Record<string, string>> = {
  '"': '\\"',
  "\\": "\\\\",
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\u0007": "\\a",
  "\b": "\\b",
};

export class Monitors {
  readonly #clients = new Set<ClientView>();

  get count(): number {
    return this.#clients.size;
  }

  has(client: ClientView): boolean {
    return this.#clients.has(client);
  }

  add(client: ClientView): void {
    this.#clients.add(client);
  }

  remove(client: ClientView): void {
    this.#clients.delete(client);
  }

  /** Sends a request to all monitors. `origin` is the client in Redis' notation, and `hidden` works as in `keptWords`. */
  show(
    argv: Argv,
    from: { readonly atMicroseconds: number; readonly database: number; readonly origin: string },
    hidden: (index: number) => string | null,
  ): void {
    const seconds = Math.floor(from.atMicroseconds / 1e6);
    const rest = String(from.atMicroseconds % 1e6).padStart(6, "0");
    let text = `+${seconds}.${rest} [${from.database} ${from.origin}]`;
    for (let index = 0; index < argv.count; index++) {
      text += ` "${hidden(index) ?? quoted(argv.latin1(index))}"`;
    }
    const line = Buffer.from(`${text}\r\n`, "latin1");
    for (const client of this.#clients) client.push(line);
  }
}

/** Escapes an argument so that it cannot close its quotes, end the line or inject terminal sequences. */
function quoted(text: string): string {
  if (PLAIN.test(text)) return text;
  return text.replace(NEEDS_ESCAPE, (character) => ESCAPES[character] ?? escapeBytes(character));
}
