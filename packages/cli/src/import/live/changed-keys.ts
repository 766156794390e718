/** Which keys a write of the source may have changed, by what the source says of its commands. */
import type { Requester } from "../../connection/node-session.ts";
import { RespError, type RespValue } from "../../connection/resp-value.ts";
import { CliError } from "../../errors.ts";
import { keyText } from "../../terminal/key-text.ts";
import { printable } from "../../terminal/table.ts";

/** How COMMAND GETKEYS says that there are none; before Redis 7 also of a script without any. */
const NO_KEYS = /no key arguments|^ERR Invalid arguments/;

interface KeyPlaces {
  readonly first: number;
  readonly last: number;
  readonly step: number;
  /** They depend on other arguments: the source has to be asked. */
  readonly isMovable: boolean;
  /** From Redis 7 on XGROUP has no keys, and each of its sub-commands has. */
  readonly hasSubcommands: boolean;
}

export class CommandKeys {
  readonly #session: Requester;
  readonly #places: ReadonlyMap<string, KeyPlaces>;

  private constructor(session: Requester, places: ReadonlyMap<string, KeyPlaces>) {
    this.#session = session;
    this.#places = places;
  }

  /** `session` goes on being used, and reads strings as latin1. @throws CliError */
  static async read(session: Requester): Promise<CommandKeys> {
    const reply = await session.askOne("COMMAND");
    const commands = Array.isArray(reply) ? (reply as readonly RespValue[]) : [];
    return new CommandKeys(session, new Map(commands.flatMap(placesOf)));
  }

  has(command: string): boolean {
    return this.#places.has(command);
  }

  /** As latin1. @throws CliError when the source does not say */
  async of(words: readonly Buffer[]): Promise<readonly string[]> {
    if (words.length < 2) return [];
    const name = lowerCase(words[0]);
    const named = this.#places.get(name);
    const places =
      named?.hasSubcommands === true ? this.#places.get(`${name}|${lowerCase(words[1])}`) : named;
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

/** name, arity, flags, first key, last key, step, and in the tenth place the same of its sub-commands. */
function placesOf(command: RespValue): readonly (readonly [string, KeyPlaces])[] {
  if (!Array.isArray(command)) return [];
  const [name, , flags, first, last, step, , , , below] = command as readonly RespValue[];
  if (typeof name !== "string" || typeof first !== "number") return [];
  const subcommands = Array.isArray(below) ? (below as readonly RespValue[]).flatMap(placesOf) : [];
  const places = {
    first,
    last: typeof last === "number" ? last : first,
    step: typeof step === "number" && step > 0 ? step : 1,
    isMovable: Array.isArray(flags) && flags.includes("movablekeys"),
    hasSubcommands: subcommands.length > 0,
  };
  return [[name.toLowerCase(), places], ...subcommands];
}
