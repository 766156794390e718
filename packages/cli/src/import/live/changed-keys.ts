/** Asks the source about the commands that Ferrite does not know: which keys they change, and whether they are renamed. */
import type { Requester } from "../../connection/node-session.ts";
import { RespError, itemsOf, type RespValue } from "../../connection/resp-value.ts";
import { CliError } from "../../errors.ts";
import { keyText } from "../../terminal/key-text.ts";
import { printable } from "../../terminal/table.ts";

/** The errors of COMMAND GETKEYS for a command without keys. Redis before 7 gives the second for a script without keys. */
const NO_KEYS = /no key arguments|^ERR Invalid arguments/;

interface KeyPositions {
  readonly first: number;
  readonly last: number;
  readonly step: number;
  /** The key positions depend on other arguments, so COMMAND GETKEYS is needed. */
  readonly isMovable: boolean;
  /** Since Redis 7, the keys of a command such as XGROUP are declared on its subcommands. */
  readonly hasSubcommands: boolean;
}

export class CommandKeys {
  readonly #session: Requester;
  readonly #positions: ReadonlyMap<string, KeyPositions>;
  readonly #originalNames = new Map<string, string | null>();

  private constructor(session: Requester, places: ReadonlyMap<string, KeyPositions>) {
    this.#session = session;
    this.#positions = places;
  }

  /** The result keeps using `session`, which must decode strings as latin1. @throws CliError */
  static async read(session: Requester): Promise<CommandKeys> {
    const commands = itemsOf(await session.askOne("COMMAND"));
    return new CommandKeys(session, new Map(commands.flatMap(positionsOf)));
  }

  has(command: string): boolean {
    return this.#positions.has(command);
  }

  /** The name that the command has without `rename-command`, or null if the source does not say. @throws CliError */
  async originalName(name: string): Promise<string | null> {
    if (this.has(name)) return name;
    if (!this.#originalNames.has(name)) {
      const [reply] = await this.#session.ask([["COMMAND", "INFO", Buffer.from(name, "latin1")]]);
      const entries = itemsOf(reply).flatMap(positionsOf);
      this.#originalNames.set(name, entries.at(0)?.[0] ?? null);
    }
    return this.#originalNames.get(name) ?? null;
  }

  /** The command's keys, as latin1. @throws CliError if the source does not report them */
  async of(words: readonly Buffer[]): Promise<readonly string[]> {
    if (words.length < 2) return [];
    const name = lowerCase(words[0]);
    const named = this.#positions.get(name);
    const places =
      named?.hasSubcommands === true
        ? this.#positions.get(`${name}|${lowerCase(words[1])}`)
        : named;
    if (places === undefined || places.isMovable) return this.#ask(words);
    const { first, step } = places;
    if (first === 0) return [];
    const last = places.last < 0 ? words.length + places.last : places.last;
    const keys: string[] = [];
    for (let at = first; at <= last; at += step) {
      const key = words[at];
      if (key !== undefined) keys.push(key.toString("latin1"));
    }
    return keys;
  }

  async #ask(words: readonly Buffer[]): Promise<readonly string[]> {
    const [reply] = await this.#session.ask([["COMMAND", "GETKEYS", ...words]]);
    if (reply instanceof RespError && !NO_KEYS.test(reply.text)) {
      const what = `does not report which keys its command ${keyText(words[0])} changed`;
      throw new CliError("refused", `${this.#session.where} ${what}: ${printable(reply.text)}`);
    }
    return Array.isArray(reply) ? (reply as readonly string[]) : [];
  }
}

function lowerCase(word: Buffer): string {
  return word.toString("latin1").toLowerCase();
}

/**
 * A COMMAND entry has name, arity, flags, first key, last key and step. Its tenth element lists the subcommands in the
 * same form.
 */
function positionsOf(command: RespValue): readonly (readonly [string, KeyPositions])[] {
  const [name, , flags, first, last, step, , , , below] = itemsOf(command);
  if (typeof name !== "string" || typeof first !== "number") return [];
  const subcommands = itemsOf(below).flatMap(positionsOf);
  const places = {
    first,
    last: typeof last === "number" ? last : first,
    step: typeof step === "number" && step > 0 ? step : 1,
    isMovable: Array.isArray(flags) && flags.includes("movablekeys"),
    hasSubcommands: subcommands.length > 0,
  };
  return [[name.toLowerCase(), places], ...subcommands];
}
