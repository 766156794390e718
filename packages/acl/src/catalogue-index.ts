/** Precomputed lookups on a command catalogue: the commands of each category, and the parent of each sub-command. */
import type { CommandCatalogue, CommandEntry } from "./catalogue.ts";

/** One bit for each command: bit `id & 31` of word `id >>> 5`. */
export type CommandMask = Uint32Array;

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
  readonly #all: ReadonlySet<number>;
  static readonly #plain = new WeakMap<CommandCatalogue, CatalogueIndex>();

  /** The cached index of a catalogue with no commands withheld, which all user tables share. */
  static of(catalogue: CommandCatalogue): CatalogueIndex {
    let index = CatalogueIndex.#plain.get(catalogue);
    if (index === undefined) {
      index = new CatalogueIndex(catalogue);
      CatalogueIndex.#plain.set(catalogue, index);
    }
    return index;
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
    this.#all = without(new Set(entries.keys()), withheld);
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

  /** Ids that `+@all` grants. */
  get all(): ReadonlySet<number> {
    return this.#all;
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
  return removed.size === 0 ? ids : new Set([...ids].filter((id) => !removed.has(id)));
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
