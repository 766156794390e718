/** The clients in MONITOR mode. Without any, a command costs only a check of `count`. */
import type { ClientView } from "../../security/client/client-view.ts";
import type { Argv } from "../../engine/resp/argv.ts";
import { escapeBytes } from "@ferrite/acl";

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
