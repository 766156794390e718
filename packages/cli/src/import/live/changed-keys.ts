/** Asks the source about the commands that Ferrite does not know: which keys they change, and whether they are renamed. */
import type { Requester } from "../../connection/node-session.ts";
import { RespError, itemsOf, type RespValue } from "../../connection/resp-value.ts";
import { CliError } from "../../errors.ts";
import { keyText } from "../../terminal/key-text.ts";
import { printable } from "../../terminal/table.ts";
import { toBytes } from "../keys.ts";

/** The errors of COMMAND GETKEYS for a command without keys. Redis before 7 gives the second for a script without keys. */
const NO_KEYS = /no key arguments|^ERR Invalid arguments/;

export class CommandKeys {
  readonly #session: Requester;
  readonly #names: ReadonlySet<string>;
  readonly #originalNames = new Map<string, string | null>();

  /** `commands` is the reply to COMMAND. `session` must decode strings as latin1. */
  constructor(session: Requester, commands: RespValue) {
    this.#session = session;
    this.#names = new Set(namesIn(commands));
  }

  has(command: string): boolean {
    return this.#names.has(command);
  }

  /** The name that the command has without `rename-command`, or null if the source does not say. @throws CliError */
  async originalName(name: string): Promise<string | null> {
    if (this.has(name)) return name;
    if (!this.#originalNames.has(name)) {
      const [reply] = await this.#session.ask([["COMMAND", "INFO", toBytes(name)]]);
      this.#originalNames.set(name, namesIn(reply).at(0) ?? null);
    }
    return this.#originalNames.get(name) ?? null;
  }

  /** The command's keys, as latin1. @throws CliError if the source does not report them */
  async of(words: readonly Buffer[]): Promise<readonly string[]> {
    if (words.length < 2) return [];
    const [reply] = await this.#session.ask([["COMMAND", "GETKEYS", ...words]]);
    if (reply instanceof RespError && !NO_KEYS.test(reply.text)) {
      const what = `does not report which keys its command ${keyText(words[0])} changed`;
      throw new CliError("refused", `${this.#session.where} ${what}: ${printable(reply.text)}`);
    }
    return Array.isArray(reply) ? (reply as readonly string[]) : [];
  }
}

function namesIn(commands: RespValue): readonly string[] {
  const names = itemsOf(commands).map((command) => itemsOf(command).at(0));
  return names.filter((name) => typeof name === "string").map((name) => name.toLowerCase());
}
