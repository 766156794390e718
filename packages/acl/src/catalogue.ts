/**
 * The commands that rules can name. The server builds the catalogue from its command table, so this package hard-codes none. IDs are
 * dense and local to one process; only names are stored or sent.
 */

export interface CommandEntry {
  /** 0 to `CommandCatalogue.size` - 1: containers and sub-commands each have their own. */
  readonly id: number;
  /** Lower case: "get", "client", "client|kill". */
  readonly name: string;
  /** Without the "@", lower case. */
  readonly categories: readonly string[];
  /** Empty when the command has none. */
  readonly subcommands: readonly CommandEntry[];
  /** Redis' flag no_auth: AUTH, HELLO, QUIT, RESET. */
  readonly isNoAuth: boolean;
  /** Rules may name the command, as Redis ACL files do, but this release does not implement it. */
  readonly isForeseen?: boolean;
  /** The feature level from which rules may name the command. Only the server uses it. */
  readonly needsLevel?: number;
}

export interface CommandCatalogue {
  readonly size: number;
  /** Top level, in the order that COMMAND lists them. */
  readonly commands: readonly CommandEntry[];
  /** All categories in Redis' order, including empty ones. */
  readonly categories: readonly string[];
  /** By full name in any case: "get", "client", "client|kill". */
  find(name: string): CommandEntry | undefined;
}

/** One bit for each command: bit `id & 31` of word `id >>> 5`. */
export type CommandMask = Uint32Array;

/** Precomputed lookups on a command catalogue: the commands of each category, and the parent of each sub-command. */
export class CatalogueIndex {
  readonly catalogue: CommandCatalogue;
  /** By id. */
  readonly entries: readonly CommandEntry[];
  /**
   * Commands that `+@all` and categories do not grant, so a rule must name them: new ones under `acl-new-commands
   * deny`.
   */
  readonly withheld: ReadonlySet<number>;
  readonly #granted = new Map<string, ReadonlySet<number>>();
  readonly #denied = new Map<string, ReadonlySet<number>>();
  readonly #families: ReadonlySet<number>[] = [];
  readonly #parents = new Map<number, CommandEntry>();
  readonly #masks = new Map<ReadonlySet<number>, CommandMask>();
  /** Ids that `+@all` grants. */
  readonly all: ReadonlySet<number>;
  static readonly #plain = new WeakMap<CommandCatalogue, CatalogueIndex>();

  /** The cached index of a catalogue with no commands withheld, which all user tables share. */
  static of(catalogue: CommandCatalogue): CatalogueIndex {
    return CatalogueIndex.#plain.getOrInsertComputed(
      catalogue,
      () => new CatalogueIndex(catalogue),
    );
  }

  constructor(catalogue: CommandCatalogue, withheld: ReadonlySet<number> = new Set()) {
    this.catalogue = catalogue;
    this.withheld = withheld;
    const entries: CommandEntry[] = [];
    for (const command of catalogue.commands) {
      entries[command.id] = command;
      this.#families[command.id] = new Set([
        command.id,
        ...command.subcommands.map((subcommand) => subcommand.id),
      ]);
      for (const subcommand of command.subcommands) {
        entries[subcommand.id] = subcommand;
        this.#families[subcommand.id] = new Set([subcommand.id]);
        this.#parents.set(subcommand.id, command);
      }
    }
    this.entries = entries;
    this.all = without(new Set(entries.keys()), withheld);
    for (const category of catalogue.categories) {
      const ids = idsOfCategory(catalogue, category);
      this.#denied.set(category, ids);
      this.#granted.set(category, without(ids, withheld));
    }
  }

  hasCategory(name: string): boolean {
    return this.#denied.has(name);
  }

  /** Ids that `+@category` or `-@category` changes. */
  idsOfCategory(name: string, isAllowed: boolean): ReadonlySet<number> {
    return (isAllowed ? this.#granted : this.#denied).get(name) ?? new Set();
  }

  /** Ids that a rule about this command changes: its own and its sub-commands'. */
  idsOf(entry: CommandEntry): ReadonlySet<number> {
    return this.#families[entry.id];
  }

  /** Converts a set to a mask. The result is cached by identity, so pass only sets from this index. */
  maskOf(ids: ReadonlySet<number>): CommandMask {
    const known = this.#masks.get(ids);
    if (known !== undefined) return known;
    const mask = new Uint32Array((this.catalogue.size + 31) >>> 5);
    for (const id of ids) mask[id >>> 5] |= 1 << (id & 31);
    this.#masks.set(ids, mask);
    return mask;
  }

  parentOf(entry: CommandEntry): CommandEntry | undefined {
    return this.#parents.get(entry.id);
  }
}

function without(ids: ReadonlySet<number>, removed: ReadonlySet<number>): ReadonlySet<number> {
  return removed.size === 0 ? ids : ids.difference(removed);
}

/** As in Redis, if a command with sub-commands is in the category, so are all its sub-commands. */
function idsOfCategory(catalogue: CommandCatalogue, category: string): ReadonlySet<number> {
  const ids = new Set<number>();
  for (const command of catalogue.commands) {
    const bringsAll = command.categories.includes(category);
    if (bringsAll) ids.add(command.id);
    for (const subcommand of command.subcommands) {
      if (bringsAll || subcommand.categories.includes(category)) ids.add(subcommand.id);
    }
  }
  return ids;
}
