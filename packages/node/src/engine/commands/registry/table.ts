/**
 * The command table. A lookup allocates nothing: it hashes and compares the name in the request buffer, ignoring case.
 *
 *   argv  [ "cLiEnT", "kill", ... ]
 *             |          `--> NameIndex of the container "client"  -> client|kill
 *             `--> NameIndex of the table                          -> client
 */
import type { Argv } from "../../resp/argv.ts";
import type { CommandSpec, ContainerCommand, RunnableCommand, WriteCommand } from "../command.ts";
import {
  acceptsCount,
  unknownCommandText,
  unknownSubcommandText,
  wrongArityText,
} from "./refusal.ts";
import { NameIndex } from "./name-index.ts";

export class CommandTable {
  /** Sorted by name. */
  readonly commands: readonly CommandSpec[];
  readonly #index: NameIndex<TableEntry>;
  #own: CommandTable = this;
  #renames = "";

  /**
   * `newNames` maps original names to lower-case new ones; an empty name disables the command. Throws on a duplicate
   * name.
   */
  constructor(
    commands: readonly CommandSpec[],
    newNames: ReadonlyMap<string, string> = new Map<string, string>(),
  ) {
    this.commands = commands.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const entries = commands.map(
      (spec) => [newNames.get(spec.name) ?? spec.name, toEntry(spec)] as const,
    );
    this.#index = new NameIndex(entries.filter(([name]) => name !== ""));
  }

  /** A table of the same commands with `rename-command` applied. */
  renamed(newNames: ReadonlyMap<string, string>, renames: string = ""): CommandTable {
    const table = new CommandTable(this.commands, newNames);
    table.#own = this.#own;
    table.#renames = renames;
    return table;
  }

  /** The new names in the form that scripts get (state-machine/scripts/script-renames.ts). Empty if there are none. */
  get renames(): string {
    return this.#renames;
  }

  /** The table with the original names. */
  get own(): CommandTable {
    return this.#own;
  }

  /**
   * The command or subcommand of a request. Returns null if it is unknown or the arity is wrong; `refusal` then gives
   * the error.
   */
  lookup(argv: Argv): RunnableCommand | null {
    if (argv.count === 0) return null;
    const entry = this.#index.find(argv.buffer, argv.starts[0], argv.ends[0]);
    if (entry === null) return null;
    const runnable = entry.runnable;
    if (runnable !== null) return acceptsCount(runnable.arity, argv.count) ? runnable : null;
    return lookupInContainer(entry, argv);
  }

  lookupWrite(argv: Argv): WriteCommand | null {
    const command = this.lookup(argv);
    return command !== null && command.kind === "write" ? command : null;
  }

  /** Like `lookup`, but without the arity check. For statistics, and for checks that precede that one. */
  resolve(argv: Argv): CommandSpec | null {
    if (argv.count === 0) return null;
    const entry = this.#index.find(argv.buffer, argv.starts[0], argv.ends[0]);
    if (entry === null) return null;
    if (entry.subcommands === null) return entry.spec;
    if (argv.count === 1) return entry.bare ?? entry.spec;
    return entry.subcommands.find(argv.buffer, argv.starts[1], argv.ends[1]);
  }

  /** The Redis error for a request that `lookup` rejected. */
  refusal(argv: Argv): string {
    const entry =
      argv.count === 0 ? null : this.#index.find(argv.buffer, argv.starts[0], argv.ends[0]);
    if (entry === null) return unknownCommandText(argv);
    const command = this.resolve(argv);
    if (command === null) return unknownSubcommandText(argv);
    return wrongArityText(command);
  }

  /** Finds a command by its current full name, ignoring case: "get", "client", "client|kill". */
  byName(name: string): CommandSpec | null {
    const [first = "", second, ...more] = name.split("|");
    const entry = this.#findText(first);
    if (entry === null || second === undefined) return entry?.spec ?? null;
    if (entry.subcommands === null || more.length > 0) return null;
    const bytes = Buffer.from(second, "latin1");
    return entry.subcommands.find(bytes, 0, bytes.length);
  }

  #findText(name: string): TableEntry | null {
    const bytes = Buffer.from(name, "latin1");
    return this.#index.find(bytes, 0, bytes.length);
  }
}

interface TableEntry {
  readonly spec: CommandSpec;
  /** Null for a container. */
  readonly runnable: RunnableCommand | null;
  readonly subcommands: NameIndex<RunnableCommand> | null;
  readonly bare: RunnableCommand | null;
}

function toEntry(spec: CommandSpec): TableEntry {
  if (spec.kind !== "container") {
    return { spec, runnable: spec, subcommands: null, bare: null };
  }
  return { spec, runnable: null, subcommands: indexSubcommands(spec), bare: spec.bare ?? null };
}

function indexSubcommands(container: ContainerCommand): NameIndex<RunnableCommand> {
  const prefix = `${container.name}|`;
  return new NameIndex(
    container.subcommands.map((spec) => {
      if (!spec.name.startsWith(prefix)) {
        throw new Error(`sub-command ${spec.name} is not named after ${container.name}`);
      }
      return [spec.name.slice(prefix.length), spec] as const;
    }),
  );
}

function lookupInContainer(entry: TableEntry, argv: Argv): RunnableCommand | null {
  if (argv.count === 1) return entry.bare;
  const found = entry.subcommands!.find(argv.buffer, argv.starts[1], argv.ends[1]);
  return found !== null && acceptsCount(found.arity, argv.count) ? found : null;
}
